package org.lockspring.autoconfigure;

import java.util.List;

import org.jspecify.annotations.Nullable;
import org.lockspring.internal.submission.IgnoredNames;
import org.lockspring.internal.submission.SubmissionRules;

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
 * @param compareArguments Whether a request of up to 64 KB takes a second lock, on its
 * arguments. That rejects the same JSON in another order, and repetitions of requests to
 * older instances whose library lacks this property.
 * @param rejectUnknownHolders Whether to reject equal arguments whose user an older
 * instance has not recorded. Matters only during a rolling upgrade, if the column 'owner'
 * of the 'jdbc' table is 64 characters wide. Users who share a principal or token can
 * then count as one.
 */
@ConfigurationProperties("lock.duplicates")
record LockDuplicatesProperties(@Nullable String busyMessage, @DefaultValue List<String> ignoredHeaders,
		@DefaultValue List<String> ignoredCookies, @DefaultValue List<String> ignoredParameters,
		@DefaultValue("true") boolean compareArguments,
		@DefaultValue("false") boolean rejectUnknownHolders) implements AopInfrastructureBean {

	SubmissionRules rules() {
		return new SubmissionRules(new IgnoredNames(this.ignoredHeaders, this.ignoredCookies, this.ignoredParameters),
				this.compareArguments, this.rejectUnknownHolders,
				StringUtils.hasText(this.busyMessage) ? this.busyMessage : null);
	}

}
