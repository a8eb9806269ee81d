package org.lockspring.autoconfigure.internal.check;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;

import org.lockspring.internal.report.Declarations;
import org.lockspring.internal.report.Risk;

import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.util.PatternMatchUtils;

/** Reads the properties below {@code lock.intended}. */
public final class DeclaredRisks implements Declarations {

	private final Map<Risk, List<String>> patterns = new EnumMap<>(Risk.class);

	public DeclaredRisks(Binder binder) {
		for (Risk risk : Risk.declarable()) {
			binder.bind(risk.property(), Bindable.listOf(String.class))
				.ifBound((patterns) -> this.patterns.put(risk, patterns.stream().map(String::strip).toList()));
		}
	}

	@Override
	public boolean cover(Risk risk, String name) {
		return this.patterns.getOrDefault(risk, List.of())
			.stream()
			.anyMatch((pattern) -> PatternMatchUtils.simpleMatch(pattern, name));
	}

}
