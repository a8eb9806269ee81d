package org.lockspring.sample.lab;

import java.util.List;
import java.util.Map;

import org.lockspring.sample.embedded.EmbeddedRedis;
import org.lockspring.sample.embedded.FreePort;
import org.lockspring.sample.lab.Verdict.Fact;
import org.lockspring.sample.lab.Verdict.Outcome;

import org.springframework.stereotype.Component;

/**
 * Redis grants a lock to two clients, and neither of them gets the reply.
 */
@Component
class LostReplyScenario {

	private static final Lane WITHOUT = new Lane("worker-1", "Naive client");

	private static final Lane WITH = new Lane("worker-2", "This library");

	private final Instances instances;

	LostReplyScenario(Instances instances) {
		this.instances = instances;
	}

	Verdict run(Run run) throws Exception {
		run.begin(WITHOUT, WITH, new Lane("store", "Redis"));
		int port = FreePort.find();
		try (EmbeddedRedis redis = new EmbeddedRedis(port);
				EntryWatcher entries = new EntryWatcher(run, port);
				LossyProxy proxy = new LossyProxy(port, "-library")) {
			Map<String, ?> properties = Map.of("lock.efficiency.backend", "redis", "lock.correctness.backend", "redis",
					"spring.data.redis.host", "127.0.0.1", "spring.data.redis.port", proxy.port());
			try (RunningInstance first = this.instances.start(run, WITHOUT, properties);
					RunningInstance second = this.instances.start(run, WITH, properties)) {
				first.await("progress");
				second.await("progress");
				entries.watch(WITHOUT, "without-library");
				entries.watch(WITH, "with-library");
				first.begin("lockWithoutLibrary", "without-library");
				second.begin("lockWithLibrary", "with-library");
				return judge(first, second);
			}
		}
	}

	private static Verdict judge(RunningInstance naive, RunningInstance library) {
		String without = awaitSecondsLocked(naive);
		String with = awaitSecondsLocked(library);
		List<Fact> facts = List.of(new Fact("Seconds with a lock that nobody has, naive client", without),
				new Fact("Seconds with a lock that nobody has, this library", with));
		if (!EntryWatcher.isDeletion(library.await("released"))) {
			return new Verdict(Outcome.DAMAGE, "Both clients blocked all others until their locks expired.", facts);
		}
		return new Verdict(Outcome.SAFE,
				"The naive client blocked all others for %s s, until its lock expired. This library removed its lock after %s s."
					.formatted(without, with),
				facts);
	}

	private static String awaitSecondsLocked(RunningInstance client) {
		return "%.1f".formatted((client.await("released").at() - client.await("acquired").at()) / 1000.0);
	}

}
