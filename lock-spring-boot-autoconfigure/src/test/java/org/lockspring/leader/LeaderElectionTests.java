package org.lockspring.leader;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.leader.Candidate.Term;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.SharedStore;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Instances that lead one after the other, whatever happens to them or to the store. */
@Tag("slow")
@UsesServer({ "redis", "postgresql" })
@ExtendWith(OutputCaptureExtension.class)
class LeaderElectionTests {

	/** A leader may stand still for a quarter of it. */
	private static final Duration TTL = Duration.ofSeconds(8);

	private final String name = UUID.randomUUID().toString();

	private final List<AutoCloseable> opened = new ArrayList<>();

	private final List<Candidate> candidates = new ArrayList<>();

	@AfterEach
	void noTwoInstancesWorkedAtOnce() throws Exception {
		for (AutoCloseable closeable : this.opened) {
			closeable.close();
		}
		List<Term> terms = this.candidates.stream()
			.flatMap((candidate) -> candidate.terms().stream())
			.sorted(Comparator.comparingLong((term) -> term.since))
			.toList();
		for (int i = 1; i < terms.size(); i++) {
			assertThat(terms.get(i - 1).workedUntil).isLessThan(terms.get(i).since);
			assertThat(terms.get(i - 1).token).isLessThan(terms.get(i).token);
		}
	}

	private Candidate connect(String address, Duration ttl) {
		Candidate candidate = Candidate.connect(address, this.name, ttl);
		this.candidates.add(candidate);
		this.opened.add(0, candidate);
		return candidate;
	}

	private List<Candidate> leaders() {
		return this.candidates.stream().filter(Candidate::isAtWork).toList();
	}

	private Candidate awaitLeader() {
		await().until(() -> leaders().size() == 1);
		return leaders().get(0);
	}

	@ParameterizedTest
	@EnumSource
	void nextInstanceLeadsAsSoonAsTheLeaderStops(SharedStore store) {
		String address = store.address();
		for (int i = 0; i < 3; i++) {
			connect(address, Duration.ofHours(1));
		}
		for (int i = 0; i < 2; i++) {
			Candidate leader = awaitLeader();
			leader.election().stop();
			assertThat(leader.terms()).singleElement().matches((term) -> term.isOver);
		}
		assertThat(awaitLeader().terms()).hasSize(1);
	}

	/** A response that comes after the wait time does not mean that another one leads. */
	@ParameterizedTest
	@EnumSource
	void firstCallWaitsForASlowStoreAndRunsOnTheLeaderOnly(SharedStore store) {
		FaultProxy proxy = FaultProxy.to("127.0.0.1", store.port());
		this.opened.add(proxy);
		String address = store.address();
		proxy.delayReplies(Duration.ofMillis(300));
		Candidate first = connect(address.replace(String.valueOf(store.port()), String.valueOf(proxy.port())),
				Duration.ofHours(1));
		assertThat(first.election().execute((lease) -> true)).contains(true);
		proxy.heal();
		Candidate second = connect(address, Duration.ofHours(1));
		assertThat(second.election().execute((lease) -> true)).isEmpty();
		assertThat(first.election().stepDown()).isTrue();
		await().until(second::isAtWork);
	}

	@ParameterizedTest
	@EnumSource
	void leaderThatCannotReachTheStoreStopsBeforeTheNextOneBegins(SharedStore store) {
		FaultProxy proxy = FaultProxy.to("127.0.0.1", store.port());
		this.opened.add(proxy);
		String address = store.address();
		Candidate first = connect(address.replace(String.valueOf(store.port()), String.valueOf(proxy.port())), TTL);
		assertThat(awaitLeader()).isSameAs(first);
		Candidate second = connect(address, TTL);
		proxy.blackhole();
		await().until(second::isAtWork);
		Term old = first.terms().get(0);
		await().until(() -> old.isOver);
		// It was notified while a part of its lease was left, and not by the end
		assertThat(second.terms().get(0).since - old.workedUntil).isGreaterThan(TTL.toNanos() / 20);
		proxy.heal();
	}

	@ParameterizedTest
	@EnumSource
	void nextInstanceFollowsAKilledLeaderAfterItsTtl(SharedStore store) {
		String address = store.address();
		try (TestJvm leader = TestJvm.start(Candidate.class, address, this.name, TTL.toString())) {
			leader.awaitOutput("LEADS");
			Candidate next = connect(address, TTL);
			leader.kill();
			await().until(next::isAtWork);
		}
	}

	@ParameterizedTest
	@EnumSource
	void stalledLeaderLearnsOfItsEndWhenItContinues(SharedStore store) {
		String address = store.address();
		try (TestJvm leader = TestJvm.start(Candidate.class, address, this.name, TTL.toString())) {
			leader.awaitOutput("LEADS");
			Candidate next = connect(address, TTL);
			leader.pause();
			await().until(next::isAtWork);
			leader.resume();
			leader.awaitOutput("OVER");
			long stale = leader.output()
				.lines()
				.filter((line) -> line.endsWith(" OVER"))
				.mapToLong((line) -> Long.parseLong(line.substring(0, line.indexOf(' '))))
				.findFirst()
				.orElseThrow();
			assertThat(next.terms()).singleElement().matches((term) -> term.token > stale && !term.isOver);
		}
	}

	@Test
	void campaignGoesOnDuringAnOutageWithASingleWarning(CapturedOutput output) {
		try (RedisServer redis = RedisServer.start()) {
			Candidate candidate = connect(String.valueOf(redis.port()), TTL);
			awaitLeader();
			long before = warnings(output);
			redis.kill();
			await().until(() -> warnings(output) > before);
			assertThat(candidate.election().isLeader()).isFalse();
			redis.restart();
			awaitLeader();
			assertThat(candidate.terms()).hasSize(2);
			assertThat(warnings(output)).isEqualTo(before + 1);
			candidate.election().stop();
		}
	}

	private static long warnings(CapturedOutput output) {
		return output.getOut().lines().filter((line) -> line.contains("cannot lead")).count();
	}

}
