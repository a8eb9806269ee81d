package org.lockspring.sample.lab;

import java.util.List;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.core.LockBackends;

import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * The experiments, in the order of the page.
 */
@Configuration(proxyBeanMethods = false)
class Experiments {

	private final DepositScenarios deposits;

	private final @Nullable String unavailable;

	Experiments(DepositScenarios deposits, Instances instances) {
		this.deposits = deposits;
		this.unavailable = instances.unavailable();
	}

	@Bean
	Experiment pauseInEfficiency() {
		return new Experiment("pause-efficiency", "A pause breaks the lock", List.of(
				"Instance 1 reads a balance, and is stopped until its lock has expired. Instance 2 gets the lock.",
				"Both write the balance that they have computed, and one deposit is lost."),
				ShownCode.of("depositInEfficiency"), this.unavailable,
				(run) -> this.deposits.pause(run, LockMode.EFFICIENCY, "depositInEfficiency"));
	}

	@Bean
	Experiment pauseInCorrectness(LockBackends stores) {
		return new Experiment("pause-correctness", "The same pause, with CORRECTNESS",
				List.of("Instance 1 is stopped until its lock has expired, and Instance 2 gets the lock, as before.",
						"The database refuses the late write, and no money is lost."),
				ShownCode.of("depositInCorrectness"),
				(stores.transactions() == null) ? this.unavailable
						: "With the profile 'transaction', no lock expires. Start the sample without it, or run the "
								+ "experiment with the transaction",
				(run) -> this.deposits.pause(run, LockMode.CORRECTNESS, "depositInCorrectness"));
	}

	@Bean
	Experiment lostReply(LostReplyScenario scenario) {
		return new Experiment("lost-reply", "A reply gets lost",
				List.of("Redis locks a key for two clients, and neither of them gets the reply.",
						"The naive client blocks all others until its lock expires. This library removes the lock."),
				ShownCode.of("lockWithoutLibrary", "lockWithLibrary"), this.unavailable, scenario::run);
	}

	@Bean
	Experiment redisRestart() {
		return new Experiment("redis-restart", "Redis forgets everything",
				List.of("Redis starts again without its data while Instance 1 holds a lock, so Instance 2 gets it too.",
						"The fencing tokens rise all the same, and the database refuses the write of Instance 1."),
				ShownCode.of("depositInCorrectness"), this.unavailable, this.deposits::restartRedis);
	}

	@Bean
	Experiment redlock() {
		return new Experiment("redlock", "Servers fail",
				List.of("Five Redis servers decide together. Two of them end, and the others still grant locks.",
						"When a third one ends, nobody gets a lock, and nobody writes."),
				ShownCode.of("depositInCorrectness"), this.unavailable, this.deposits::killRedlockServers);
	}

	@Bean
	Experiment transaction() {
		return new Experiment("transaction", "The database is the lock", List.of(
				"The transaction of Instance 1 holds the lock. No pause can end it, so nobody can overtake Instance 1.",
				"Instance 2 waits until the transaction has ended."), ShownCode.of("depositInCorrectness"),
				this.unavailable, this.deposits::pauseInTransaction);
	}

	@Bean
	Experiment hotKey(HotKeyScenario scenario) {
		return new Experiment("hot-key", "Sixteen callers want one lock",
				List.of("The threads of one instance hand the lock over to each other, without a request to the store.",
						"Without hand-over, each has to ask the store. The embedded Redis syncs every write to disk."),
				ShownCode.of("count"), this.unavailable, scenario::run);
	}

}
