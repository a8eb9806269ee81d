package org.lockspring.autoconfigure.internal.check;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import org.lockspring.internal.report.Declarations;
import org.lockspring.internal.report.Risk;

import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.util.PatternMatchUtils;
import org.springframework.util.StringUtils;

/** Reads the properties below {@code lock.intended}. */
public final class DeclaredRisks implements Declarations {

	private final Map<Risk, List<String>> patterns = new EnumMap<>(Risk.class);

	private final List<PropertyWords> properties;

	/** The lists are the released properties, which cover a {@link Risk.Group} each. */
	public DeclaredRisks(Binder binder, List<String> unprotected, List<String> keyPrefixes, List<String> properties) {
		this.properties = properties.stream().map(PropertyWords::of).toList();
		for (Risk risk : Risk.declarable()) {
			Stream<String> own = binder.bind(risk.property(), Bindable.listOf(String.class))
				.orElseGet(List::of)
				.stream();
			Stream<String> ofGroup = switch (risk.group()) {
				case UNPROTECTED -> unprotected.stream();
				case KEYS -> keyPrefixes.stream().filter(StringUtils::hasText).map((prefix) -> prefix + "*");
				case PROPERTIES, NONE -> Stream.empty();
			};
			this.patterns.put(risk, Stream.concat(own, ofGroup).map(String::strip).toList());
		}
	}

	@Override
	public boolean cover(Risk risk, String name) {
		return this.patterns.getOrDefault(risk, List.of())
			.stream()
			.anyMatch((pattern) -> PatternMatchUtils.simpleMatch(pattern, name))
				|| (risk.group() == Risk.Group.PROPERTIES
						&& this.properties.stream().anyMatch(PropertyWords.of(name.replace('_', '.'))::isWithin));
	}

}
