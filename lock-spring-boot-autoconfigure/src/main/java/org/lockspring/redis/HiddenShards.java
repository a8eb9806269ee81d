package org.lockspring.redis;

import java.nio.charset.StandardCharsets;
import java.util.UUID;

import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.RedisClusterConnection;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisScriptingCommands;
import org.springframework.data.redis.connection.ReturnType;
import org.springframework.data.redis.core.script.RedisScript;

/**
 * Finds out whether a proxy spreads the keys over several servers. It runs a new script
 * for one key, and then calls it by its digest for others: another server does not know
 * it. That writes no data, and needs no command besides those of the locks.
 */
final class HiddenShards {

	/** Two equal servers pass for one in one of four billion cases. */
	private static final int SAMPLES = 32;

	private final RedisConnectionFactory connectionFactory;

	private volatile @Nullable Boolean exist;

	HiddenShards(RedisConnectionFactory connectionFactory) {
		this.connectionFactory = connectionFactory;
	}

	/**
	 * Return whether there are such servers. Until that is known, this method blocks, and
	 * throws the client's exception if Redis cannot be reached.
	 * @param name a name whose part before the hash tag the user has access to
	 */
	boolean exist(String name) {
		Boolean known = this.exist;
		if (known == null) {
			try (RedisConnection connection = this.connectionFactory.getConnection()) {
				String prefix = name.split("\\{", 2)[0];
				known = !(connection instanceof RedisClusterConnection) && forgetsScript(connection, prefix);
				if (known) {
					// A restart or a failover loses the script too
					known = forgetsScript(connection, prefix);
				}
			}
			this.exist = known;
		}
		return known;
	}

	private static boolean forgetsScript(RedisConnection connection, String prefix) {
		RedisScriptingCommands commands = connection.scriptingCommands();
		RedisScript<?> script = RedisScript.of("local unique = '" + UUID.randomUUID() + "' return 1");
		try {
			commands.eval(script.getScriptAsString().getBytes(StandardCharsets.UTF_8), ReturnType.INTEGER, 1,
					randomKey(prefix));
			for (int i = 0; i < SAMPLES; i++) {
				commands.evalSha(script.getSha1(), ReturnType.INTEGER, 1, randomKey(prefix));
			}
			return false;
		}
		catch (RuntimeException ex) {
			if (RedisFailure.UNKNOWN_SCRIPT.isIn(ex)) {
				return true;
			}
			if (RedisFailure.NO_PERMISSION.isIn(ex)) {
				// A user who is limited to certain locks must still be able to write
				return false;
			}
			throw ex;
		}
	}

	private static byte[] randomKey(String prefix) {
		return (prefix + "{" + UUID.randomUUID() + "}").getBytes(StandardCharsets.UTF_8);
	}

}
