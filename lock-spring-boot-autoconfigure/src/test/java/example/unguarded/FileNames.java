package example.unguarded;

import org.lockspring.CurrentLock;

/** Reads the token, and is no bean. */
final class FileNames {

	private FileNames() {
	}

	static String next() {
		return "prices." + CurrentLock.fencingToken().value() + ".csv";
	}

}
