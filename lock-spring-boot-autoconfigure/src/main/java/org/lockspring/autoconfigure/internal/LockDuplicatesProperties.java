package org.lockspring.autoconfigure.internal;

import java.util.List;

import org.jspecify.annotations.Nullable;
import org.lockspring.web.internal.submission.IgnoredNames;
import org.lockspring.web.internal.submission.SubmissionRules;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.StringUtils;

/**
 * The properties of {@code @RejectDuplicates}.
 *
 * @param busyMessage Text or message code for a double submission, unless the annotation
 * sets one.
 * @param ignoredHeaders Additional headers to ignore when comparing requests. An asterisk
 * matches any text.
 * @param ignoredCookies Additional cookies to ignore when comparing requests.
 * @param ignoredParameters Additional parameters to ignore when comparing requests,
 * unless the method names them.
 */
@ConfigurationProperties("lock.duplicates")
public record LockDuplicatesProperties(@Nullable String busyMessage, @DefaultValue List<String> ignoredHeaders,
		@DefaultValue List<String> ignoredCookies,
		@DefaultValue List<String> ignoredParameters) implements AopInfrastructureBean {

	public SubmissionRules rules() {
		return new SubmissionRules(new IgnoredNames(this.ignoredHeaders, this.ignoredCookies, this.ignoredParameters),
				StringUtils.hasText(this.busyMessage) ? this.busyMessage : null);
	}

}
