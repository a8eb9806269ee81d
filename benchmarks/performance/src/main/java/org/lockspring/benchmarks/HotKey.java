package org.lockspring.benchmarks;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * All threads want one lock.
 */
final class HotKey implements Workload {

	static final String PAIRS = "pairs";

	static final String P99 = "wait, p99";

	/**
	 * Where whoever is there goes first, most waits are short, and those of the others
	 * are not.
	 */
	static final String LONGEST = "longest wait";

	static final String SHARE = "smallest share of a JVM";

	/** In ms for each JVM. The compilers of four JVMs can occupy two cores for 40 s. */
	private static final int WARMUP = 15_000;

	private final String id;

	private final int jvms;

	private final int threads;

	private final boolean shared;

	HotKey(String id, int jvms, int threads) {
		this(id, jvms, threads, false);
	}

	private HotKey(String id, int jvms, int threads, boolean shared) {
		this.id = id;
		this.jvms = jvms;
		this.threads = threads;
		this.shared = shared;
	}

	/** All threads want the shared lock, and there is no writer. */
	static HotKey readers(int jvms, int threads) {
		return new HotKey("readers-%dx%d".formatted(jvms, threads), jvms, threads, true);
	}

	static List<Workload> all() {
		return List.of(new HotKey("hot-1x16", 1, 16), new HotKey("hot-4x4", 4, 4), readers(1, 16), readers(4, 4));
	}

	@Override
	public String id() {
		return this.id;
	}

	@Override
	public String title() {
		return "One hot key, %d x %d %s".formatted(this.jvms, this.threads, this.shared ? "readers" : "threads");
	}

	@Override
	public String charted() {
		return PAIRS;
	}

	@Override
	public void run(Session session) throws Exception {
		int rounds = new Forks(session.smoke()).rounds();
		for (int round = 0; round < rounds; round++) {
			for (Contestants contestant : session.among(this.shared ? Contestants.READERS : Contestants.waiting())) {
				session.redis().flush();
				compete(session, contestant);
			}
		}
	}

	private void compete(Session session, Contestants contestant) throws Exception {
		double seconds = session.smoke() ? 0.5 : 4;
		Path file = Files.createTempFile("hot-key", "");
		List<Jvm> running = new ArrayList<>();
		try {
			for (int i = 0; i < this.jvms; i++) {
				running.add(Jvm.start(HotKeyProgram.class, contestant, session.redis().port(), this.threads, file,
						session.smoke() ? 200 : WARMUP * this.jvms, (long) (seconds * 1000)));
			}
			running.forEach(Jvm::await);
			running.forEach(Jvm::go);
			List<double[]> told = running.stream().map(Jvm::awaitNumbers).toList();
			running.forEach(Jvm::go);
			report(session, contestant, told, seconds);
		}
		finally {
			running.forEach(Jvm::close);
			Files.delete(file);
		}
	}

	private void report(Session session, Contestants contestant, List<double[]> told, double seconds) {
		double pairs = told.stream().mapToDouble((numbers) -> numbers[0]).sum();
		double least = told.stream().mapToDouble((numbers) -> numbers[0]).min().orElseThrow();
		session.results().add(this.id, contestant.title(), PAIRS, "1/s", pairs / seconds);
		if (this.jvms > 1) {
			session.results().add(this.id, contestant.title(), SHARE, "%", 100 * least / pairs);
		}
		else {
			session.results().add(this.id, contestant.title(), P99, "ms", told.get(0)[2]);
			session.results().add(this.id, contestant.title(), LONGEST, "ms", told.get(0)[3]);
		}
	}

}
