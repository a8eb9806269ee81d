package org.lockspring.annotation;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.annotation.internal.method.LockKeyExpression;
import org.lockspring.annotation.internal.method.LockedMethods;
import org.lockspring.annotation.internal.method.PlannedLock;
import org.lockspring.assumption.LockAssumptions.Result;
import org.lockspring.core.LockSettings;
import org.lockspring.testing.LockMistakes;

import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.util.ReflectionUtils;
import org.springframework.web.bind.annotation.PathVariable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Annotations that are valid, but do not protect what their author expects.
 */
class AnnotationMistakeTests {

	private static final Method RUN = ReflectionUtils.findMethod(Job.class, "run", String.class, User.class,
			String.class);

	private final LockMistakes mistakes = LockMistakes.warning();

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
			event:{id}       | event:#{#id}
			id               | #{#id}
			user.id          | #{#user.id}
			user.name        | #{#user.name}
			event:id         | event:#{#id}
			event:user.name  | event:#{#user.name}
			event: + id      | event:#{#id}
			$id              | #{#id}
			e:{{id}}:<user>  | e:#{#id}:#{#user}
			e:{user.name}    | e:#{#user.name}
			e:{p0}           | e:#{#id}
			e:{kind}         | e:#{#report}
			{0}              | #{#id}
			e:%s:{}          | e:#{#id}:#{#user}
			e:#{#user}:{id}  | e:#{#user}:#{#id}
			e:#{#user}:#id   | e:#{#user}:#{#id}
			e:$region        | e:${region}
			e:{region}       | e:${region}
			{app.job:night}  | ${app.job:night}
			""")
	void literalReferenceIsReportedAndTheKeyStays(String key, String corrected) {
		assertThat(prepare("key", key).key().text()).isEqualTo(key);
		assertThat(this.mistakes.list()).singleElement()
			.satisfies((mistake) -> assertThat(mistake.remedy()).startsWith("Write \"" + corrected + "\""));
		prepare("key", corrected);
		assertThat(this.mistakes.list()).hasSize(1);
	}

	@ParameterizedTest
	@ValueSource(strings = { "report:daily", "report.daily", "user-import", "sync:user", "user", "identity",
			"{jobs}:cleanup", "{path}:cleanup", "Outer$Inner", "100%", "'id'", "'event:{id}'", "{id}:#{#id}",
			"#{'{id}'}:#{#user}", "${region}", "e${empty:}", "e${unset:${empty:}}", "${report.key:x}",
			"e:#{'${user.name}'}", "e:{7}" })
	void correctKeyIsNotReported(String key) {
		prepare("key", key);
		assertThat(this.mistakes.list()).isEmpty();
	}

	@Test
	void placeholderThatNamesAParameterIsReported() {
		assertThat(prepare("key", "e:${user.name}").key().text()).isEqualTo("e:root");
		assertThat(remedies()).singleElement().asString().contains("e:#{#user.name}", "e:#{'${user.name}'}");
		assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> prepare("key", "e:${id}"))
			.withMessageContaining("\"e:#{#id}\"");
	}

	@ParameterizedTest
	@CsvSource(textBlock = """
			ttl,      30,          30s
			ttl,      600,         600s
			ttl,      3600,        3600s
			ttl,      ${x:86400},  86400s
			minHold,  30,          30s
			waitTime, 5,           5s
			ttl,      1200,        1200s
			waitTime, 500,         500ms
			ttl,      ${empty},    ${empty:}
			minHold,  ${empty:1s}, ${empty:}
			waitTime, ${empty},    ${empty:}
			once,     ${empty},    ${empty:}
			key,      a${region}${empty}, ${empty:}
			""")
	void doubtfulValueIsReported(String attribute, String value, String corrected) {
		prepare(attribute, value);
		assertThat(this.mistakes.listWithSuspected()).singleElement().satisfies((mistake) -> {
			assertThat(mistake.statement()).contains("Job#run(String, User, String) " + attribute);
			assertThat(mistake.remedy()).contains(corrected);
		});
	}

	@ParameterizedTest
	@CsvSource({ "ttl,30ms", "ttl,1m", "ttl,5M", "ttl,PT1M", "ttl,30M", "minHold,0", "waitTime,0", "waitTime,1M",
			"ttl,${empty:}", "once,${empty:}", "once,${unset:}" })
	void plausibleValueIsNotReported(String attribute, String value) {
		prepare(attribute, value);
		assertThat(this.mistakes.list()).isEmpty();
	}

	@ParameterizedTest
	@ValueSource(strings = { "$job.ttl", "{job.ttl}", "#{job.ttl}" })
	void misspelledPlaceholderInADurationIsCorrected(String ttl) {
		assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> prepare("ttl", ttl))
			.withMessageContaining("\"${job.ttl}\"");
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
			e:#{#id}                        | ""  | e:     | 1
			'e:' + #id + ':' + #report      | " " | e: :x  | 1
			'e:'.concat(#id)                | ""  | e:     | 1
			'e:%s'.formatted(#id)           |     | e:null | 1
			T(String).join(':', 'e', #id)   |     | e:null | 1
			e:#{#id}                        | 7   | e:7    | 0
			e:#{#id ?: ''}                  | ""  | e:     | 0
			'e' + (#id != '' ? #id : '')    | ""  | e      | 0
			#root.methodName + ':' + #id    | 7   | run:7  | 0
			""")
	void emptyPartOfAOnceKeyIsReportedAndTheKeyStays(String key, String id, String expected, int reports) {
		LockKeyExpression expression = methods()
			.prepare(MergedAnnotation.of(DistributedLock.class,
					Map.of("key", key, "once", "forever", "mode", LockMode.CORRECTNESS)), RUN, Job.class)
			.key();
		for (int call = 0; call < 2; call++) {
			assertThat(
					expression.keys(new LockKeyExpression.Root(RUN, Job.class, null, new Object[] { id, null, "x" })))
				.containsExactly(expected);
		}
		assertThat(remedies()).hasSize(reports).allMatch((remedy) -> remedy.contains("(#id ?: '')"));
	}

	@Test
	void mistakeStopsTheStartOrEveryCreationOfALateBean() {
		Locks.application(Constant.class)
			.run((context) -> assertThat(Locks.refusal(context)).hasMessageContaining("Constant#handle(String) key"));
		Locks.application().run((context) -> {
			for (int attempt = 0; attempt < 2; attempt++) {
				assertThatExceptionOfType(BeanCreationException.class)
					.isThrownBy(() -> context.getAutowireCapableBeanFactory().createBean(Constant.class))
					.withCauseInstanceOf(InvalidLockDefinitionException.class);
			}
		});
	}

	@Test
	void otherAnnotationsAreChecked() throws Exception {
		LockedMethods methods = methods();
		for (Class<?> type : List.of(Others.class, Inventory.class)) {
			for (Method method : type.getDeclaredMethods()) {
				methods.get(method, type);
			}
		}
		assertThat(remedies()).map((remedy) -> remedy.substring(0, remedy.indexOf(". If")))
			.containsExactlyInAnyOrder("Write \"order:#{#id}\"", "Write \"${region}\"");
		assertThat(methods.get(Others.class.getMethod("quoted"), Others.class).leadership().request().key())
			.isEqualTo("$region");
	}

	@Test
	void cacheInAnotherBeanAcquiresTheLockOnlyForAMiss() {
		Locks.application(Caches.class, Events.class, CachedEvents.class)
			.withPropertyValues("lock.on-mistake=fail")
			.run((context) -> {
				CachedEvents events = context.getBean(CachedEvents.class);
				assertThat(IntStream.range(0, 2000).parallel().mapToObj((call) -> events.handle("7")).toList())
					.containsOnly("7");
				assertThat(context.getBean(RecordingBackend.class).acquired()).containsExactly("event:7");
			});
	}

	private List<String> remedies() {
		return this.mistakes.list().stream().map(Result::remedy).toList();
	}

	private PlannedLock prepare(String attribute, String value) {
		Map<String, Object> attributes = new HashMap<>(Map.of("key", "job"));
		attributes.put(attribute, value);
		return methods().prepare(MergedAnnotation.of(DistributedLock.class, attributes), RUN, Job.class);
	}

	private LockedMethods methods() {
		MockEnvironment environment = new MockEnvironment().withProperty("empty", "")
			.withProperty("region", "eu")
			.withProperty("user.name", "root");
		DefaultListableBeanFactory beanFactory = new DefaultListableBeanFactory();
		beanFactory.addEmbeddedValueResolver(environment::resolveRequiredPlaceholders);
		beanFactory.registerSingleton("settings", new LockSettings("test", Duration.ofMinutes(5), Duration.ZERO));
		return Locks.methods(beanFactory, this.mistakes.reporter());
	}

	public record User(long id, String name) {
	}

	static class Job {

		public void run(String id, User user, @PathVariable("kind") String report) {
		}

	}

	static class Events {

		@DistributedLock(key = "event:#{#id}", waitTime = "20s")
		public String handle(String id) {
			return id;
		}

	}

	@DistributedLock("id")
	static class Constant {

		public void handle(String id) {
		}

	}

	@DistributedLock("inventory")
	static class Inventory {

		public void replace(String inventory) {
		}

		public void add(String item) {
		}

	}

	static class Others {

		@RequiresFencingToken(resource = "order:{id}")
		public void ship(long id) {
		}

		@LeaderOnly("$region")
		public void literal() {
		}

		@LeaderOnly("'$region'")
		public void quoted() {
		}

		@LeaderOnly("event")
		public void listen(String event) {
		}

	}

	@EnableCaching
	static class Caches {

		@Bean
		CacheManager cacheManager() {
			return new ConcurrentMapCacheManager();
		}

	}

	static class CachedEvents {

		private final Events events;

		CachedEvents(Events events) {
			this.events = events;
		}

		@Cacheable(cacheNames = "events", sync = true)
		public String handle(String id) {
			return this.events.handle(id);
		}

	}

}
