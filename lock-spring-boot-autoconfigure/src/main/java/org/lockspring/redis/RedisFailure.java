package org.lockspring.redis;

import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.LockAttempt;

import org.springframework.core.NestedExceptionUtils;

/**
 * The failures of a command, recognized by the error codes of the Redis documentation. A
 * failure with a remedy is permanent: commands fail until somebody corrects the cause.
 * Older servers report an error inside a script with its code in the middle of the text.
 */
enum RedisFailure {

	NO_PERMISSION("NOPERM|ACL failure in script|can't run this command|can't access at least one",
			"Allow the Redis user the commands SET, GET, DEL, PEXPIRE, PTTL, TIME, SCAN, EVAL and EVALSHA on the keys of "
					+ "lock.namespace, and PUBLISH, SUBSCRIBE and UNSUBSCRIBE on its channels. Shared locks also "
					+ "need ZADD, ZREM, ZSCORE, ZREVRANGE and ZREMRANGEBYSCORE"),

	NO_LOGIN("NOAUTH|WRONGPASS", "Check spring.data.redis.username and spring.data.redis.password"),

	WRONG_TYPE("WRONGTYPE",
			"Something else uses this key. Set lock.namespace to a prefix of its own, or remove the key. "
					+ "If the fence counter is unusable, remove the key with the suffix ':fence'"),

	NO_SCRIPTS("unknown command ['`]?(?:EVAL|EVALSHA)",
			"This server does not allow scripts, which locks require. Allow EVAL and EVALSHA"),

	SCRIPT_RULES("bad lua script for redis cluster",
			"The proxy of Alibaba Cloud has refused the script's text. Set the instance's parameter "
					+ "script_check_enable to 0"),

	OTHER_NODES("OTHERNODES", "Configure the same servers in the same way in every application"),

	/** The server has disabled the command, or a proxy does not support it. */
	NO_SUBSCRIBE("(?i)(?:unknown|unsupported) command ['`]?SUBSCRIBE", null),

	UNKNOWN_SCRIPT("^NOSCRIPT", null),

	/**
	 * The slot is moving to another node, and some keys of a script are not where it
	 * runs.
	 */
	MIGRATING("^TRYAGAIN", null),

	READ_ONLY("READONLY You can't write", null),

	FULL("OOM command not allowed", null),

	CROSS_SLOT("CROSSSLOT|(?:same|different) (?:hash)?slot", null),

	/** An error without a code of its own, such as an unknown option. */
	INVALID("^ERR ", null),

	/** The server answered with any error, and therefore did not change anything. */
	ANSWERED("^(?:ERR|WRONGTYPE|WRONGPASS|NOAUTH|NOPERM|NOSCRIPT|READONLY|LOADING|MASTERDOWN|CLUSTERDOWN"
			+ "|TRYAGAIN|CROSSSLOT|MOVED|ASK|BUSY|MISCONF|NOREPLICAS|OOM) ", null);

	private final Pattern pattern;

	private final @Nullable String remedy;

	RedisFailure(String regex, @Nullable String remedy) {
		this.pattern = Pattern.compile(regex, (remedy != null) ? Pattern.CASE_INSENSITIVE : 0);
		this.remedy = remedy;
	}

	/** Return whether an exception or one of its causes reports this failure. */
	boolean isIn(Throwable ex) {
		for (Throwable cause = ex; cause != null; cause = cause.getCause()) {
			if (cause.getMessage() != null && this.pattern.matcher(cause.getMessage()).find()) {
				return true;
			}
		}
		return false;
	}

	/**
	 * Return how to correct the cause of a permanent failure.
	 * @return {@code null} if the failure is temporary
	 */
	static @Nullable String remedy(Throwable ex) {
		for (RedisFailure failure : values()) {
			if (failure.remedy != null && failure.isIn(ex)) {
				return failure.remedy;
			}
		}
		return null;
	}

	/** Return what to do about a temporary failure. Only Jedis has socket timeouts. */
	static String advice(Throwable ex) {
		if (FULL.isIn(ex)) {
			return "Free memory, or raise maxmemory. Each CORRECTNESS key leaves a counter for "
					+ "lock.redis.fence-retention";
		}
		return "Check spring.data.redis.* and the server" + ((NestedExceptionUtils
			.getMostSpecificCause(ex) instanceof SocketTimeoutException)
					? ". If it is up, set spring.data.redis.jedis.pool.max-idle=2, because each silent connection can cost a request"
					: "");
	}

	static String describe(Throwable ex) {
		// Only the outermost one has the address, which a factory of the application
		// chooses
		Throwable root = Stream.iterate(ex, Objects::nonNull, Throwable::getCause)
			.filter(ConnectException.class::isInstance)
			.findFirst()
			.orElseGet(() -> NestedExceptionUtils.getMostSpecificCause(ex));
		if (root instanceof TimeoutException) {
			return "no response in time";
		}
		return (root.getMessage() != null) ? root.getMessage() : root.getClass().getSimpleName();
	}

	/**
	 * Translate an exception of the client to the exception for the caller.
	 * @param what the failed operation, for example "could not be acquired"
	 */
	static LockUnavailableException translate(Throwable ex, LockAttempt attempt, String what, String address) {
		String remedy = remedy(ex);
		// Only the remedy of a refusal may need the name of the entry
		String failure = (remedy != null) ? "refused key '" + attempt.name() + "'" : "did not serve the request";
		return new LockUnavailableException("Lock %s %s: Redis at %s %s: %s. %s".formatted(attempt.description(), what,
				address, failure, describe(ex), (remedy != null) ? remedy : advice(ex)), ex, remedy == null);
	}

}
