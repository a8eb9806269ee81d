package org.lockspring.internal.base.report;

import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;

/**
 * What a check can find. Applications declare a risk by its {@linkplain #id() id}, so a
 * constant is never renamed or removed. {@code docs/reference/mistakes.md} lists them.
 */
public enum Risk {

	// Keys and annotations
	CONSTANT_KEY, BLANK_KEY_PART, CHANGED_KEY, EMPTY_PLACEHOLDER, DURATION_UNIT, CALL_ON_THIS, LOCKED_CACHE_HIT,
	CACHED_AFTER_RELEASE, ASPECT_INSIDE_LOCK, BLOCKED_SCHEDULER, UNKNOWN_SUBMITTER, UNCHECKED_SUBMISSION,
	LOCK_INSIDE_TRANSACTION, TASK_INSIDE_LOCK, KEY_IN_TWO_STORES(Group.KEYS), READERS_IN_OTHER_STORE,
	SENDERS_IN_OTHER_STORE, LAZY_RESULT(Group.UNPROTECTED),

	// Jobs, listeners and leaders
	SHARED_ONCE_KEY, RUNS_IN_OTHER_NAMESPACE, INNER_DUPLICATE, ONCE_IN_SEVERAL_DATABASES, SKIPPED_EVENT,
	LATE_KAFKA_COMMIT, ASYNC_KAFKA_LISTENER, UNPROTECTED_LISTENER, COMMIT_BEFORE_REFUSAL, LISTENER_WITHOUT_ELECTION,
	LEADER_WITHOUT_SCHEDULING, CALL_BEFORE_ELECTION, UNKNOWN_ELECTION,

	// Configuration
	UNKNOWN_PROPERTY(Group.PROPERTIES), SUSPECT_VALUE(Group.PROPERTIES), TOKENS_NOT_SENT(Group.PROPERTIES),
	LOCKS_DISABLED, BACKEND_MOVED, DEFAULT_NAMESPACE, FOREIGN_DATABASE, UNUSED_REDIS, REDISSON_PERMITS, REDISSON_WAIT,
	REDISSON_TENANT, UNFIT_TRANSACTION_MANAGER(Group.UNPROTECTED), UNREACHABLE_ENTRY(Group.UNPROTECTED),
	TENANT_NOT_PROPAGATED, UNSUPPORTED_VERSION(Group.UNPROTECTED), CHANGED_AFTER_BUILD, SHARED_POOL,

	// Transactions
	NO_GUARD(Group.UNPROTECTED), UNUSED_TOKEN(Group.UNPROTECTED), UNGUARDED_TRANSACTION(Group.UNPROTECTED),
	UNGUARDED_DATABASE(Group.UNPROTECTED), UNCHECKED_SENDERS(Group.UNPROTECTED),
	UNFENCED_REACTIVE_MANAGER(Group.UNPROTECTED), READ_ONLY_TRANSACTION(Group.UNPROTECTED),
	SEPARATE_TRANSACTION(Group.UNPROTECTED), FOREIGN_TRANSACTION(Group.UNPROTECTED), REPLICA_READ(Group.UNPROTECTED),
	INNER_COMMIT(Group.UNPROTECTED), SUSPENDED_TRANSACTION(Group.UNPROTECTED), WEAK_WRITE_CONCERN,

	// JPA
	ENTITY_PARAMETER, UNVERIFIED_ENTITY(Group.UNPROTECTED), UNWRITTEN_ENTITY, UNVERSIONED_SQL, HIDDEN_REFERENCE,
	MISSING_EQUALS, JPA_PROVIDER, CHANGE_AFTER_COMMIT(Group.UNPROTECTED), REPEATED_REFRESH,

	// Servers
	UNMET_ASSUMPTION, UNKNOWN_SERVER(Group.UNPROTECTED), OLD_SERVER, NO_JOURNAL, LONGER_TTL, MISSING_TTL_INDEX,
	REFUSED_PUB_SUB, DRIVER_SETTING, REDIS_MEMORY,

	/** What the application itself passes to {@code LockMistakes}. It has no id. */
	OF_THE_APPLICATION;

	private final Group group;

	Risk() {
		this(Group.NONE);
	}

	Risk(Group group) {
		this.group = group;
	}

	/** Return the risks that have an id. */
	public static Set<Risk> declarable() {
		return EnumSet.complementOf(EnumSet.of(OF_THE_APPLICATION));
	}

	public String id() {
		return name().toLowerCase(Locale.ROOT).replace('_', '-');
	}

	/** Return the property that lists the subjects for which this risk is intended. */
	public String property() {
		return "lock.intended." + id();
	}

	public Group group() {
		return this.group;
	}

	/** The risks that one of the released {@code lock.intended} properties covers. */
	public enum Group {

		NONE, UNPROTECTED, PROPERTIES, KEYS

	}

}
