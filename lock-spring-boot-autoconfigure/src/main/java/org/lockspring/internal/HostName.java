package org.lockspring.internal;

import java.net.InetAddress;
import java.net.UnknownHostException;

import org.springframework.util.function.SingletonSupplier;

/** The name of this machine. */
public final class HostName {

	private static final SingletonSupplier<String> known = SingletonSupplier.of(HostName::find);

	private HostName() {
	}

	/** Return the name. The first call can take seconds. */
	public static String get() {
		return known.obtain();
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
