package org.lockspring.annotation.internal.method;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.LeaderOnly;
import org.lockspring.assumption.internal.DurationUnits;
import org.lockspring.internal.report.Reporter;

import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.format.annotation.DurationFormat;
import org.springframework.format.datetime.standard.DurationFormatterUtils;
import org.springframework.util.Assert;
import org.springframework.util.StringUtils;

/** Resolves, parses and checks the texts in an annotation. */
public final class LockAttributes {

	private final ConfigurableBeanFactory beanFactory;

	private final Placeholders placeholders;

	private final Reporter reporter;

	public LockAttributes(ConfigurableBeanFactory beanFactory, Reporter reporter) {
		this.reporter = reporter;
		this.beanFactory = beanFactory;
		this.placeholders = new Placeholders(beanFactory);
	}

	public LockKeyExpression key(String declared, MergedAnnotation<DistributedLock> declaration, Method declaring,
			String subject) {
		boolean election = leader(declaration.getMetaSource()) != null;
		boolean once = !resolve(subject + " once", declaration.getString("once")).isBlank();
		ConstantKeyCheck check = new ConstantKeyCheck(subject + " key", declaring,
				election ? List.of() : ConstantKeyCheck.names(declaring), once, this.placeholders, this.reporter);
		check.checkPlaceholders(declared);
		String text = resolve(subject + " key", declared);
		LockKeyExpression key = LockDeclarations.isSubmissionGuard(declaration)
				? LockKeyExpression.parseValue(text, subject, declaring, this.beanFactory)
				: LockKeyExpression.parse(text, subject, declaring, once ? this.reporter : null, this.beanFactory);
		check.check(key, (declaration.getSource() instanceof Class<?> annotated) ? annotated : null);
		if (election) {
			return key.unquoted();
		}
		new LiteralCallCheck(this.beanFactory, this.reporter).check(key);
		return key;
	}

	public void checkNotEmpty(String subject, String text, boolean error, String consequence) {
		this.placeholders.checkNotEmpty(subject, text, error, consequence, this.reporter);
	}

	/** Return a request with the duration of an attribute, unless that is empty. */
	public LockRequest with(LockRequest request, Function<Duration, LockRequest> change, String subject, String value,
			String range) {
		String text = resolve(subject, value);
		if (!StringUtils.hasText(text)) {
			return request;
		}
		DurationUnits.check(subject, text, this.reporter);
		try {
			return change.apply(DurationFormatterUtils.detectAndParse(text, DurationFormat.Unit.MILLIS));
		}
		catch (IllegalArgumentException | ArithmeticException ex) {
			throw new InvalidLockDefinitionException(subject,
					"\"%s\" cannot be used: %s".formatted(text, ex.getMessage()),
					"Write %s, for example \"30s\", \"PT30S\" or \"${some.property:30s}\"".formatted(range)
							+ Placeholders.hint(text),
					ex);
		}
	}

	public String resolve(String subject, String value) {
		try {
			String resolved = this.beanFactory.resolveEmbeddedValue(value);
			Assert.isTrue(resolved == null || !resolved.contains("${"), "A property is not set");
			return (resolved != null) ? resolved : "";
		}
		catch (IllegalArgumentException ex) {
			throw new InvalidLockDefinitionException(subject,
					"\"%s\" has a placeholder that cannot be resolved".formatted(value),
					"Set the property, or give it a default: ${name:default}", ex);
		}
	}

	static @Nullable LeaderOnly leader(@Nullable MergedAnnotation<?> source) {
		return (source != null && source.synthesize() instanceof LeaderOnly leader) ? leader : null;
	}

}
