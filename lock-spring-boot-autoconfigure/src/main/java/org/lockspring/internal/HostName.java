package org.lockspring.internal;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.function.Supplier;

/** The name of this machine. */
public final class HostName {

	private static final Supplier<String> known = Memo.of(HostName::find);

	private HostName() {
	}

	/** Return the name. The first call can take seconds. */
	public static String get() {
		return known.get();
	}

	private static String find() {
		// Containers set the variable, and a look-up can take seconds
		String host = System.getenv("HOSTNAME");
		try {
			return (host != null) ? host : InetAddress.getLocalHost().getHostName();
		}
		catch (UnknownHostException ex) {
			return "unknown-host";
		}
	}

}
