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
 * @param busyMessage Text or message code with which a duplicate is rejected, unless its
 * annotation has another.
 * @param ignoredHeaders Further headers that differ between two clicks of one user. '*'
 * stands for any text.
 * @param ignoredCookies Further cookies that differ between two clicks of one user.
 * @param ignoredParameters Further parameters that differ between two clicks of one user.
 * They still count for a method that names them.
 * @param compareArguments Whether a small request takes a second lock, on its arguments.
 * It rejects equal arguments in other bytes, and the duplicates of requests to instances
 * of storage format 4.
 * @param rejectUnknownHolders Whether to reject equal arguments if the 'jdbc' table does
 * not tell who has sent them, because an instance of release 4 or 5 has written them to
 * an owner column of 64 characters. Users who share a principal or token can then count
 * as one.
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
