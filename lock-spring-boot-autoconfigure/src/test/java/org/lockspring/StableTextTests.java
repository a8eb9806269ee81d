package org.lockspring;

import java.math.BigDecimal;
import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.util.AbstractMap.SimpleEntry;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.lockspring.core.LockOperations;
import org.lockspring.core.LockRegistry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.mockito.Mockito.mock;

/**
 * Values that can be a key, and values that would be another key in the next call or in
 * another process.
 */
class StableTextTests {

	private final LockRegistry registry = new LockRegistry(mock(LockOperations.class), LockMode.EFFICIENCY);

	@ParameterizedTest
	@MethodSource
	void stable(Object value) {
		assertThat(StableText.of(value, "It")).isEqualTo(value.toString());
		assertThat(this.registry.obtain(value)).hasToString("Lock '" + value + "'");
	}

	static Stream<Object> stable() {
		return Stream.of("text", "java.lang.Object@1b2c3d", 1L, UUID.randomUUID(), 'c', new BigDecimal("1.0"),
				LocalDate.now(), java.sql.Date.valueOf("2026-01-31"), java.sql.Time.valueOf("03:00:00"),
				new Holder(java.sql.Date.valueOf("2026-01-31")), Instant.now(), Path.of("a", "b"),
				URI.create("ftp://joe@cafe/"), new StringBuilder("a"), List.of("a", 1),
				new ArrayList<>(List.of("joe@cafe.de")), List.of(List.of("a"), Optional.of("b")),
				new TreeSet<>(Set.of("a", "b")), new TreeMap<>(Map.of("a", "b")), Optional.empty(),
				new Holder("joe@cafe.de"), new Holder("I@cafe.de"), new Holder(List.of("[I@cafe.de")),
				new Holder("joe.miller@beef"), new Holder("java.util.List@acme.com"), new Holder("@"), new Holder(null),
				new Holder(new Holder(7)), new Summary(new int[] { 1 }, Set.of("a", "b"), new Date()),
				new Generated(new int[] { 1 }, null), new Counting(Set.of("a", "b")));
	}

	@ParameterizedTest
	@MethodSource
	void unstable(Object value) {
		assertThatExceptionOfType(LockKeyException.class).isThrownBy(() -> StableText.of(value, "It"))
			.withMessageStartingWith("It has no stable text form");
		assertThatExceptionOfType(LockKeyException.class).isThrownBy(() -> this.registry.obtain(value));
	}

	static Stream<Object> unstable() {
		Stream<Object> values = Stream.of(new Object(), new int[] { 1 }, new Date(), new java.sql.Timestamp(0),
				Calendar.getInstance(), Set.of("a", "b"), Map.of("a", "b"), new HashSet<>(),
				new HashMap<>(Map.of("a", "b")).values(), Stream.of("a"), (Runnable) () -> {
				});
		return values.flatMap((value) -> Stream.of(value, List.of(value), Optional.of(value), new Holder(value),
				new Holder(List.of(new Holder(value))), new SimpleEntry<>("a", value),
				new TreeMap<>(Map.of("a", value)), new Generated(null, value)));
	}

	@ParameterizedTest
	@MethodSource
	void identityInsideOfAText(Object value) {
		assertThatExceptionOfType(LockKeyException.class).isThrownBy(() -> StableText.of(value, "It"));
	}

	static Stream<Object> identityInsideOfAText() {
		Stream<Object> values = Stream.of(new Object(), new byte[0], new Thread[0][0], new Plain(), (Runnable) () -> {
		});
		return Stream.concat(Stream.of(new Inheriting(), new CompletableFuture<>()),
				values.flatMap((value) -> Stream.of(new Describing(value), new AtomicReference<>(value))));
	}

	@Test
	void anEnumConstantHasItsName() {
		assertThat(this.registry.obtain(Size.LARGE)).hasToString("Lock 'LARGE'");
	}

	@Test
	void theMessageNamesTheTypeAndNotTheValue() {
		assertThatExceptionOfType(LockKeyException.class)
			.isThrownBy(() -> this.registry.obtain(new Holder(List.of("secret", new Date()))))
			.withMessageContaining("The key of a lock")
			.withMessageContaining("java.util.Date")
			.withMessageNotContaining("secret");
	}

	record Holder(Object value) {

	}

	record Summary(int[] numbers, Set<String> names, Date date) {

		@Override
		public String toString() {
			return "summary-" + this.numbers.length;
		}

	}

	/** As Lombok and Kotlin write it. */
	static class Generated {

		private final int[] numbers;

		private final Object value;

		Generated(int[] numbers, Object value) {
			this.numbers = numbers;
			this.value = value;
		}

		@Override
		public String toString() {
			return "Generated(numbers=" + java.util.Arrays.toString(this.numbers) + ", value=" + this.value + ")";
		}

	}

	static class Counting {

		private final Set<String> names;

		Counting(Set<String> names) {
			this.names = names;
		}

		@Override
		public String toString() {
			return "Counting{names=" + this.names.size() + "}";
		}

	}

	static class Plain {

	}

	static class Inheriting {

		@Override
		public String toString() {
			return super.toString() + " 7";
		}

	}

	static class Describing {

		private final Object value;

		Describing(Object value) {
			this.value = value;
		}

		@Override
		public String toString() {
			return "the " + this.value + ".";
		}

	}

	enum Size {

		LARGE;

		@Override
		public String toString() {
			return "a large one";
		}

	}

}
