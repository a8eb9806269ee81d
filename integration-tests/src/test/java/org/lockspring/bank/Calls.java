package org.lockspring.bank;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.lockspring.bank.Call.Step;
import org.lockspring.bank.Call.Tenant;

/**
 * Generates calls that are correct programs. The accounts form groups, and an inner step
 * uses the accounts of the outer one or those of a later group, so that no two calls wait
 * for each other.
 */
final class Calls {

	static final int GROUP = 3;

	static final int ACCOUNTS = 4 * GROUP;

	private final Random random;

	private final Mix mix;

	private final List<Tenant> tenants;

	private final LongSupplier ids;

	/** The pairs of entry points that have not been used yet in this cycle. */
	private final List<List<Entry>> pairs = new ArrayList<>();

	Calls(long seed, Mix mix, List<Tenant> tenants, LongSupplier ids) {
		this.random = new Random(seed);
		this.mix = mix;
		this.tenants = tenants;
		this.ids = ids;
	}

	/** Return calls that run at once, and need all connections of one pool. */
	List<Call> round(int connections) {
		Tenant tenant = this.tenants.get(this.random.nextInt(this.tenants.size()));
		boolean rush = this.mix == Mix.RUSH || this.random.nextInt(8) == 0;
		List<Entry> common = List.of((this.mix == Mix.RUSH) ? transfer() : pick(Entry::books));
		List<Call> calls = new ArrayList<>();
		int left = connections;
		while (left > 0) {
			List<Entry> entries = (rush || left < 3) ? common : entries();
			Call call = new Call(this.ids.getAsLong(), tenant, this.random.nextBoolean(),
					rush || this.random.nextBoolean(), steps(entries));
			calls.add(call);
			left -= call.connections();
		}
		return calls;
	}

	private List<Entry> entries() {
		if (this.mix == Mix.PLAIN) {
			Entry first = pick(Entry::books);
			return first.transfers() ? List.of(first) : List.of(first, transfer());
		}
		if (this.pairs.isEmpty()) {
			for (Entry outer : EnumSet.complementOf(EnumSet.of(Entry.FORBIDDEN))) {
				Stream.of(Entry.values()).forEach((inner) -> this.pairs.add(List.of(outer, inner)));
			}
			Collections.shuffle(this.pairs, this.random);
		}
		List<Entry> entries = new ArrayList<>(this.pairs.remove(this.pairs.size() - 1));
		if (this.random.nextBoolean()) {
			entries.add(0, transfer());
		}
		Entry last = entries.get(entries.size() - 1);
		if (!last.transfers() && last != Entry.FORBIDDEN) {
			entries.add(transfer());
		}
		return entries;
	}

	private Entry transfer() {
		return pick(Entry::transfers);
	}

	private List<Step> steps(List<Entry> entries) {
		List<Step> steps = new ArrayList<>();
		int from = this.random.nextInt((this.mix == Mix.RUSH) ? 1 : 2 * GROUP);
		int to = partner(from);
		Entry outer = null;
		boolean held = false;
		for (Entry entry : entries) {
			// A task whose transaction precedes its own lock on a passed key is a mistake
			boolean early = outer == Entry.ASYNC && !entry.transfers() && entry != Entry.RETRY;
			if (held && (early || (entry.transfers() && this.random.nextBoolean()))) {
				from = (from / GROUP + 1) * GROUP + this.random.nextInt(GROUP);
				to = partner(from);
				held = false;
			}
			steps.add(new Step(entry, from, to, this.mix == Mix.ROBBED && this.random.nextInt(40) == 0));
			held |= entry.transfers();
			outer = entry;
		}
		return steps;
	}

	private int partner(int account) {
		return account / GROUP * GROUP + (account + 1 + this.random.nextInt(GROUP - 1)) % GROUP;
	}

	private Entry pick(Predicate<Entry> kind) {
		List<Entry> entries = Stream.of(Entry.values()).filter(kind).toList();
		return entries.get(this.random.nextInt(entries.size()));
	}

	enum Mix {

		/** Transfers, alone or in a run-once job. */
		PLAIN,

		/** Transfers from one account, whose callers get their tokens in batches. */
		RUSH,

		/** Every entry point in every other. */
		NESTED,

		/** The same, and some locks are taken away. */
		ROBBED

	}

}
