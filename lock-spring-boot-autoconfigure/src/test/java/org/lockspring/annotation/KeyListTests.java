package org.lockspring.annotation;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockKeyException;
import org.lockspring.annotation.internal.method.LockKeyExpression;
import org.lockspring.core.CallLimits;
import org.lockspring.testing.LockMistakes;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.core.annotation.AliasFor;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.util.ReflectionUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

/** The keys that applications bring from their own aspects, and the advice for them. */
@Tag("extended")
class KeyListTests {

	private static final Method PLACE = ReflectionUtils.findMethod(Shop.class, "place", Basket.class, List.class,
			List.class, String.class, long.class, long.class);

	private static final String HEX = "T(java.util.HexFormat).of().formatHex";

	private final LockMistakes mistakes = LockMistakes.warning();

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '^', commentCharacter = '~', textBlock = """
			#ids.!['product:' + #this]                                      | product:1 product:2
			#order.items.!['product:' + productId]                          | product:1 product:2
			{#ids.!['product:' + #this], 'user:' + #user}                   | product:1 product:2 user:7
			{#ids.!['product:' + #this], #coupons.!['coupon:' + #this]}     | product:1 product:2 coupon:x
			{(#coupons ?: {}).!['coupon:' + #this], 'user:' + #user}        | coupon:x user:7
			{#coupon != null ? 'coupon:' + #coupon : {}, 'user:' + #user}   | user:7
			#ids.![{'a' + #this, 'b' + #this}]                              | a1 b1 a2 b2
			{#ids, {#ids, {}}, new int[] {2, 3}}                            | 1 2 3
			""")
	void nestedListsAreFlattened(String key, String expected) {
		assertThat(keys(key, List.of("x"))).containsExactly(expected.split(" ", -1));
	}

	@Test
	void emptyOrMissingListContributesNoKey() {
		String key = "{(#coupons ?: {}).!['coupon:' + #this], 'user:' + #user}";

		assertThat(keys(key, List.of())).containsExactly("user:7");
		assertThat(keys(key, null)).containsExactly("user:7");
	}

	@Test
	void projectionReachesTheLimitOfKeys() {
		int limit = CallLimits.DEFAULT.maxKeys();

		assertThat(keys("#coupons.!['coupon:' + #user + ':' + #this]", IntStream.range(0, limit).boxed().toList()))
			.hasSize(limit);
	}

	@Test
	void listThatContainsItselfEnds() {
		List<Object> circle = new ArrayList<>(List.of("a"));
		circle.add(new Object[] { circle, Set.of("b") });

		assertThat(keys("#coupons", circle)).containsExactly("a", "b");
	}

	@ParameterizedTest
	@ValueSource(strings = { "#coupons.!['coupon:' + #this]", "#{#coupons.!['coupon:' + #this]}",
			"{#coupons.!['coupon:' + #this], {}}" })
	void callWithoutAKeyIsAdvisedOneThatIsAlwaysThere(String key) {
		String advised = lastQuoted(refusal(key, List.of()));

		assertThat(keys(advised, List.of())).containsExactly("user:7");
		assertThat(keys(advised, List.of("x"))).containsExactly("coupon:x", "user:7");
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '^', commentCharacter = '~', textBlock = """
			'product:' + #order.ids()                  | product:1 product:2
			product:#{#order.ids()}                    | product:1 product:2
			#{#user}#{#order.ids()}                    | 71 72
			#{#order.ids()}:it's                       | 1:it's 2:it's
			'u' + #user + ':' + #order.ids() + ':p'    | u7:1:p u7:2:p
			'p' + ('' + #order.array()) + (#user + 1)  | p38
			'p' + (#user > 0 ? #order.ids() : #ids)    | p1 p2
			{'user:' + #user, 'p' + #order.ids()}      | p1 p2
			""")
	void concatenationWithAListIsAdvisedItsProjection(String key, String expected) {
		assertThat(keys(lastQuoted(refusal(key, List.of())), List.of())).containsExactly(expected.split(" ", -1));
	}

	@ParameterizedTest
	@ValueSource(strings = { "#coupons", "#coupons.toArray()", "{#coupons, 'user:' + #user}", "#coupons[0]",
			"{#coupons[0], #user}", "#coupons.!['coupon:' + #this]", "'coupon:' + #coupons[0]" })
	void binaryIdIsRefusedAndAdvisedAnEncoding(String key) {
		assertThat(refusal(key, List.of(new byte[] { 1, 2 }))).contains("not a single value", "byte[]", HEX)
			.doesNotContain("projection");
	}

	@Test
	void concatenationWithADeclaredBinaryIdIsAdvisedAnEncodingAtTheStart() {
		Locks.application(BinaryKey.class)
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining(HEX));
	}

	@Test
	void encodedBinaryIdsAreOneKeyEach() {
		assertThat(
				keys("#coupons.!['coupon:' + " + HEX + "(#this)]", List.of(new byte[] { 1, 2 }, new byte[] { 2, 1 })))
			.containsExactly("coupon:0102", "coupon:0201");
	}

	@Test
	void nullIsAdvisedAnEmptyList() {
		assertThat(refusal("#coupons.!['coupon:' + #this]", null)).contains("(#ids ?: {}).![...]");
		assertThat(refusal("{#coupon, 'user:' + #user}", null)).contains("(#id ?: {})");
		assertThat(keys("{(#coupon ?: {}), 'user:' + #user}", null)).containsExactly("user:7");
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			T(java.lang.Math).abs(-7)                           | 7
			T(java.time.DayOfWeek).MONDAY                       | MONDAY
			T(Math).abs(T(Math).min(-1, 2)) + T(Math).abs(2)    | 3
			user:T(Math).abs(7)                                 | user:7
			user-T(Math).abs(7).toString()                      | user-7
			T(Math).abs(1):#{T(Math).abs(#user)}                | 1:7
			args[4]                                             | 7
			target.tenant()                                     | acme
			new java.lang.StringBuilder(1).append(7)            | 7
			""")
	void expressionThatIsALiteralKeepsItsNameAndIsAnError(String key, String intended) {
		assertThat(keys(key, null)).containsExactly(key.replace("#{T(Math).abs(#user)}", "7"));

		assertThat(this.mistakes.list()).singleElement().satisfies((report) -> {
			assertThat(report.statement()).contains("taken literally");
			assertThat(keys(lastQuoted(report.remedy()), null)).containsExactly(intended);
		});
		assertThat(this.mistakes.listWithSuspected()).hasSize(1);
	}

	@ParameterizedTest
	@ValueSource(strings = { "T(1)", "report(daily)", "GET(x).y", "target.cleanup", "new orders", "[jobs]",
			"'T(Math).PI'", "#{T(Math).PI}", "a:#{{T(Math).PI}[0]}", "'a' + T(Math).PI" })
	void otherKeysAreNotReported(String key) {
		assertThat(keys(key, null)).hasSize(1);
		assertThat(this.mistakes.listWithSuspected()).isEmpty();
	}

	@Test
	void arrayOfKeysAsAnAliasStopsTheStart() {
		Locks.application(ArrayKeys.class)
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("the same return type"));
	}

	private static String lastQuoted(String message) {
		int end = message.lastIndexOf('"');
		return message.substring(message.lastIndexOf('"', end - 1) + 1, end);
	}

	private String refusal(String key, List<?> coupons) {
		return catchThrowableOfType(LockKeyException.class, () -> keys(key, coupons)).getMessage();
	}

	private List<String> keys(String key, List<?> coupons) {
		return Locks.methods(new DefaultListableBeanFactory(), this.mistakes.reporter())
			.prepare(MergedAnnotation.of(DistributedLock.class, Map.of("key", key)), PLACE, Shop.class)
			.key()
			.keys(call(coupons));
	}

	private static LockKeyExpression.Root call(List<?> coupons) {
		Basket basket = new Basket(Arrays.asList(new Item(1), new Item(2)));
		return new LockKeyExpression.Root(PLACE, Shop.class, new Shop(),
				new Object[] { basket, basket.ids(), coupons, null, 7L, 7L });
	}

	public record Item(long productId) {
	}

	public record Basket(List<Item> items) {

		public List<Long> ids() {
			return this.items.stream().map(Item::productId).toList();
		}

		public int[] array() {
			return new int[] { 3 };
		}

	}

	static class Shop {

		public void place(Basket order, List<Long> ids, List<?> coupons, String coupon, long user, long userId) {
		}

		public String tenant() {
			return "acme";
		}

	}

	@Retention(RetentionPolicy.RUNTIME)
	@DistributedLock
	@interface MultiLock {

		@AliasFor(annotation = DistributedLock.class, attribute = "key")
		String[] keys();

	}

	static class BinaryKey {

		@DistributedLock(key = "'order:' + #id")
		public void place(byte[] id) {
		}

	}

	static class ArrayKeys {

		@MultiLock(keys = { "a", "b" })
		public void place() {
		}

	}

}
