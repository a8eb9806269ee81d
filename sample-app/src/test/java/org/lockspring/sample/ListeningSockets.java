package org.lockspring.sample;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Lists the TCP sockets on which processes listen, from the {@code /proc} of Linux.
 */
final class ListeningSockets {

	private static final String LISTEN = "0A";

	private ListeningSockets() {
	}

	static List<InetSocketAddress> of(List<ProcessHandle> processes) throws IOException {
		Set<String> open = new HashSet<>();
		for (ProcessHandle process : processes) {
			open.addAll(openFiles(process));
		}
		List<InetSocketAddress> addresses = new ArrayList<>();
		for (Path table : List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"))) {
			for (String line : Files.exists(table) ? Files.readAllLines(table) : List.<String>of()) {
				String[] columns = line.trim().split("\\s+", -1);
				if (columns[3].equals(LISTEN) && open.contains("socket:[" + columns[9] + "]")) {
					addresses.add(parse(columns[1]));
				}
			}
		}
		return addresses;
	}

	private static List<String> openFiles(ProcessHandle process) throws IOException {
		List<String> files = new ArrayList<>();
		try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc/" + process.pid(), "fd"))) {
			for (Path descriptor : descriptors) {
				try {
					files.add(Files.readSymbolicLink(descriptor).toString());
				}
				catch (NoSuchFileException ex) {
					// Closed meanwhile
				}
			}
		}
		return files;
	}

	/** The kernel prints an address as 32-bit words in the byte order of the machine. */
	private static InetSocketAddress parse(String address) throws IOException {
		int colon = address.indexOf(':');
		ByteBuffer bytes = ByteBuffer.allocate(colon / 2).order(ByteOrder.nativeOrder());
		for (int word = 0; word < colon; word += 8) {
			bytes.putInt(Integer.parseUnsignedInt(address.substring(word, word + 8), 16));
		}
		return new InetSocketAddress(InetAddress.getByAddress(bytes.array()),
				Integer.parseInt(address.substring(colon + 1), 16));
	}

}
