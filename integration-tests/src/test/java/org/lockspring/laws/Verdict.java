package org.lockspring.laws;

/**
 * The oracle's verdict on one program.
 *
 * @param label the violated law, or how the call ended; reports count each label
 */
record Verdict(boolean violated, String label, String detail) {

	static Verdict holds(String label) {
		return new Verdict(false, label, "");
	}

	static Verdict violates(String law, String detail) {
		return new Verdict(true, law, detail);
	}

}
