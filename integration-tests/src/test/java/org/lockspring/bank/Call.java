package org.lockspring.bank;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * One request, or one task that a request has started.
 *
 * @param tenantByAdvice whether only the aspect chooses the tenant, and no filter
 * @param readsFirst whether the request reads the accounts before it takes any lock
 * @param steps each step runs the following ones inside itself
 */
record Call(long id, Tenant tenant, boolean tenantByAdvice, boolean readsFirst, List<Step> steps) {

	Entry entry() {
		return this.steps.get(0).entry();
	}

	// Public for expressions
	public String fromKey() {
		return this.tenant + ":" + this.steps.get(0).from();
	}

	public String toKey() {
		return this.tenant + ":" + this.steps.get(0).to();
	}

	/** Return the name of the first step's booking. */
	public String booking() {
		return this.id + "/" + this.steps.size();
	}

	/** Return the rest of this call. */
	Call inner() {
		return new Call(this.id, this.tenant, this.tenantByAdvice, false, this.steps.subList(1, this.steps.size()));
	}

	Call withId(long id) {
		return new Call(id, this.tenant, this.tenantByAdvice, this.readsFirst, this.steps);
	}

	/** Return what the call books if it succeeds. */
	List<String> bookings() {
		List<String> bookings = new ArrayList<>();
		for (Call rest = this; !rest.steps.isEmpty() && rest.entry() != Entry.ASYNC; rest = rest.inner()) {
			if (rest.entry().books()) {
				bookings.add(rest.booking());
			}
		}
		return bookings;
	}

	/** Return whether this is a plain call, or a run-once job around a transfer. */
	boolean readsNothingBeforeItsLastLock() {
		return this.steps.size() <= 2 && this.steps.stream().map(Step::entry).allMatch(Entry::books)
				&& (this.steps.size() == 1 || !entry().transfers());
	}

	int connections() {
		return 1 + (int) this.steps.stream().filter((step) -> step.entry().connects()).count();
	}

	String shape() {
		return (this.readsFirst ? "READ, " : "")
				+ this.steps.stream().map((step) -> step.entry().name()).collect(Collectors.joining(" > "));
	}

	/**
	 * One entry point.
	 *
	 * @param robbed whether its lock is taken away after it has read
	 */
	record Step(Entry entry, int from, int to, boolean robbed) {
	}

	/** Each has a database. The first one is the default. */
	enum Tenant {

		SOUTH, NORTH;

		/** Return a key that is held as long as the bank is open. */
		String busyKey() {
			return this + ":audit";
		}

	}

}
