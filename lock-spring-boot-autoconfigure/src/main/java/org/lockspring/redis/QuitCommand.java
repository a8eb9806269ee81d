package org.lockspring.redis;

import java.util.function.BooleanSupplier;

import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.output.StatusOutput;
import io.lettuce.core.protocol.AsyncCommand;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandType;

/**
 * Makes Lettuce reconnect, with a {@code QUIT} that reaches only the server for which it
 * is meant. Lettuce resends unanswered commands after a reconnect. On a master, a
 * {@code QUIT} can discard the responses to executed writes, which Lettuce then repeats.
 */
final class QuitCommand {

	private QuitCommand() {
	}

	/**
	 * Send the command, unless the connection breaks during or after a test of its
	 * server.
	 * @return whether it was sent
	 */
	@SuppressWarnings("unchecked") // a command brings its codec
	static boolean sendIf(StatefulConnection<?, ?> connection, BooleanSupplier test) {
		AsyncCommand<String, String, String> quit = new AsyncCommand<>(
				new Command<>(CommandType.QUIT, new StatusOutput<>(StringCodec.UTF8)));
		RedisConnectionStateListener listener = new RedisConnectionStateListener() {

			@Override
			public void onRedisDisconnected(RedisChannelHandler<?, ?> handler) {
				// Lettuce neither sends nor resends a cancelled command
				quit.cancel(false);
			}

		};
		connection.addListener(listener);
		var unused = quit.whenComplete((response, ex) -> connection.removeListener(listener));
		if (!test.getAsBoolean() || quit.isDone()) {
			quit.cancel(false);
			return false;
		}
		((StatefulConnection<String, String>) connection).dispatch(quit);
		return true;
	}

}
