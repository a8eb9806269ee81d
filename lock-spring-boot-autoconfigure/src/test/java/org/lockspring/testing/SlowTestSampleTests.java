package org.lockspring.testing;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

import static org.assertj.core.api.Assertions.assertThat;

class SlowTestSampleTests {

	private static final List<String> ran = new CopyOnWriteArrayList<>();

	@Test
	void consecutiveSeedsRunEachSlowTestOnceAndFastOnesAlways() {
		ran.clear();
		for (int seed = 7; seed < 7 + SlowTestSample.PARTS; seed++) {
			run(String.valueOf(seed));
		}
		assertThat(ran).filteredOn("fast"::equals).hasSize(SlowTestSample.PARTS);
		assertThat(ran).filteredOn((test) -> !test.equals("fast"))
			.containsExactlyInAnyOrder("slow", "case 1", "case 2", "case 3", "single");
	}

	@Test
	void consecutiveSeedsRunEachNestedClassOnce() {
		ran.clear();
		for (int seed = 0; seed < SlowTestSample.PARTS; seed++) {
			run(String.valueOf(seed), false, Outer.class, Store.class);
		}
		assertThat(ran).filteredOn((test) -> !test.equals("contract"))
			.containsExactlyInAnyOrder("outer", "first", "second");
	}

	@Test
	void withoutASeedEverythingRuns() {
		ran.clear();
		run("");
		assertThat(ran).containsExactlyInAnyOrder("slow", "case 1", "case 2", "case 3", "single", "fast");
	}

	@Test
	void contractsAndComparisonsWithReleasesRunWithEverySeed() {
		for (int seed = 0; seed < SlowTestSample.PARTS; seed++) {
			ran.clear();
			run(String.valueOf(seed), false, Store.class, Upgrade.class);
			assertThat(ran).containsExactlyInAnyOrder("contract", "case 1", "case 2", "case 3", "single");
		}
	}

	@Test
	void shortSamplesShareTheMatrixOfReleases() {
		ran.clear();
		for (int seed = 0; seed < SlowTestSample.PARTS; seed++) {
			run(String.valueOf(seed), true, Store.class, Upgrade.class);
		}
		assertThat(ran).filteredOn("contract"::equals).hasSize(SlowTestSample.PARTS);
		assertThat(ran).filteredOn((test) -> !test.equals("contract"))
			.containsExactlyInAnyOrder("case 1", "case 2", "case 3", "single");
	}

	private static void run(String seed) {
		run(seed, false, Mixed.class, Matrix.class);
	}

	private static void run(String seed, boolean shortened, Class<?> one, Class<?> other) {
		LauncherFactory.create(LauncherConfig.builder().enableTestExecutionListenerAutoRegistration(false).build())
			.execute(LauncherDiscoveryRequestBuilder.request()
				.selectors(DiscoverySelectors.selectClass(one), DiscoverySelectors.selectClass(other))
				.configurationParameter("test.sample", seed)
				.configurationParameter("test.sample.short", String.valueOf(shortened))
				.build());
	}

	static class Mixed {

		@Test
		void fast() {
			ran.add("fast");
		}

		@Test
		@Tag("slow")
		void slow() {
			ran.add("slow");
		}

	}

	@Tag("slow")
	static class Outer {

		@Test
		void outer() {
			ran.add("outer");
		}

		@Nested
		class First {

			@Test
			void first() {
				ran.add("first");
			}

		}

		@Nested
		class Second {

			@Test
			void second() {
				ran.add("second");
			}

		}

	}

	abstract static class LockBackendContract {

		@Test
		void contract() {
			ran.add("contract");
		}

	}

	@Tag("slow")
	static class Store extends LockBackendContract {

	}

	@Tag("releases")
	static class Upgrade extends Matrix {

	}

	@Tag("matrix")
	static class Matrix {

		@ParameterizedTest
		@ValueSource(ints = { 1, 2, 3 })
		void cases(int number) {
			ran.add("case " + number);
		}

		@Test
		void single() {
			ran.add("single");
		}

	}

}
