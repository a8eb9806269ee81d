package org.lockspring.autoconfigure.internal.check;

import java.util.Set;

import jakarta.persistence.EntityManagerFactory;
import org.lockspring.LockMode;
import org.lockspring.autoconfigure.internal.annotation.LockDefinitionValidator;
import org.lockspring.internal.PrivateMember;
import org.lockspring.internal.report.Mistakes;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.internal.report.StartCheck;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;

/**
 * Reports the private members that a library on the class path lacks. That is an error
 * only if the application is seen to use the feature that needs one.
 */
public record PrivateMemberCheck(ListableBeanFactory beans, Reporter reporter) implements StartCheck {

	@Override
	public void check(Mistakes mistakes) {
		mistakes.checkEach(PrivateMember.missing().toList(),
				(each) -> this.reporter.report(new Report(Risk.UNSUPPORTED_VERSION, isNeeded(each), each.type(),
						"this version has no accessible '%s', so %s".formatted(each.member(), each.consequence()),
						"Use an earlier version of that library, or upgrade the lock library")
					.named(each.member())));
	}

	private boolean isNeeded(PrivateMember member) {
		return switch (member) {
			case CHAIN_INDEX -> hasCorrectnessMethods();
			case READ_ONLY_DATA_SOURCE, ROUTED_DATA_SOURCE, DYNAMIC_DATA_SOURCE ->
				hasCorrectnessMethods() && hasBean(member.type());
			case SQL_RESTRICTION ->
				hasCorrectnessMethods() && Entities.use(this.beans, Set.of("SQLRestriction", "Where"));
			case LOADER_QUERY ->
				hasCorrectnessMethods() && Entities.use(this.beans, Set.of("SQLSelect", "HQLSelect", "Loader"));
			// EventListeners refuses the listeners that need one. No result is wrong
			// without the others, or their feature refuses at its first use
			default -> false;
		};
	}

	private boolean hasCorrectnessMethods() {
		return this.beans.getBeanProvider(LockDefinitionValidator.class)
			.stream()
			.anyMatch((definitions) -> !definitions.requests(LockMode.CORRECTNESS).isEmpty());
	}

	private boolean hasBean(String type) {
		return this.beans
			.getBeanNamesForType(ClassUtils.resolveClassName(type, PrivateMember.class.getClassLoader())).length > 0;
	}

	/** Loaded only with Hibernate. */
	private static final class Entities {

		static boolean use(ListableBeanFactory beans, Set<String> annotations) {
			return beans.getBeanProvider(EntityManagerFactory.class)
				.stream()
				.flatMap((factory) -> factory.getMetamodel().getEntities().stream())
				.filter((entity) -> entity.getJavaType() != null)
				.flatMap((entity) -> MergedAnnotations.from(entity.getJavaType(), SearchStrategy.SUPERCLASS).stream())
				.anyMatch((annotation) -> annotations.contains(annotation.getType().getSimpleName()));
		}

	}

}
