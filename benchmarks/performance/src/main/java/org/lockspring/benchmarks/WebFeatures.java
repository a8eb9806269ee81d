package org.lockspring.benchmarks;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongToIntFunction;
import java.util.function.Supplier;

import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.LockActuatorAutoConfiguration;
import org.lockspring.core.LockTemplate;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.boot.actuate.autoconfigure.endpoint.EndpointAutoConfiguration;
import org.springframework.boot.actuate.autoconfigure.endpoint.web.WebEndpointAutoConfiguration;
import org.springframework.boot.actuate.autoconfigure.web.server.ManagementContextAutoConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.servlet.autoconfigure.actuate.web.ServletManagementContextAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.data.redis.core.Cursor;
import org.springframework.data.redis.core.ScanOptions;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.core.script.RedisScript;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;

/**
 * The {@link Features} that are requests to Spring MVC. The alternatives are handlers of
 * the same application, and only Redis is delayed.
 */
final class WebFeatures {

	private static final int PAGE = 100;

	private static final HttpClient CLIENT = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private static final AtomicLong orders = new AtomicLong();

	private WebFeatures() {
	}

	static List<Feature> all() {
		return List.of(list(PAGE, 0), list(10_000, 1), find(PAGE, 0), find(10_000, 1), submission(1), submission(5000));
	}

	private static Feature list(int locks, int group) {
		String total = "\"total\":" + locks;
		return Feature.granted("`/actuator/locks`, a page", Feature.size(locks, "lock"), "`SCAN` and `MGET`",
				(site) -> get(site, locks, group, "/actuator/locks", total),
				(site) -> get(site, locks, group, "/locks", total));
	}

	private static Feature find(int locks, int group) {
		return Feature.granted("`/actuator/locks`, one key", Feature.size(locks, "lock"),
				"a script with `GET` and `PTTL`",
				(site) -> get(site, locks, group, "/actuator/locks/held-7", "\"total\":1"),
				(site) -> get(site, locks, group, "/locks/held-7", "\"total\":1"));
	}

	/**
	 * Return a request to an instance that holds all locks of a Redis database. The
	 * measured instances have one for each group, because a list scans all its keys.
	 */
	private static Operation get(Site site, int locks, int group, String path, String expected) {
		return measured(site, () -> {
			ApplicationContext context = application(site,
					1 + 2 * group + ((site.role() == Site.Role.DELAYED) ? 1 : 0));
			if (context.getBean(LockTemplate.class).locks().isEmpty()) {
				hold(context.getBean(LockTemplate.class), locks);
			}
			HttpRequest request = request(context, path).build();
			return () -> send(request).body().contains(expected);
		});
	}

	private static void hold(LockTemplate template, int locks) {
		Flux.range(0, locks)
			.flatMap((i) -> Mono
				.fromSupplier(() -> template.acquireDetached(LockRequest.of("held-" + i).withTtl(Site.LONG)))
				.subscribeOn(Schedulers.boundedElastic()), 16)
			.blockLast();
	}

	private static Feature submission(int lines) {
		return Feature.granted("`@RejectDuplicates`", Feature.size(lines, "line"), "a digest and `SET NX`",
				(site) -> post(site, "/guarded", lines), (site) -> post(site, "/digested", lines));
	}

	private static Operation post(Site site, String path, int lines) {
		return measured(site, () -> {
			ApplicationContext context = application(site, 0);
			String content = Submissions.lines(lines);
			LongToIntFunction status = (id) -> send(Submissions.order(request(context, path), content, id))
				.statusCode();
			long first = orders.incrementAndGet();
			Contestant.require(status.applyAsInt(first) == 200 && status.applyAsInt(first) == 409,
					"A duplicate has run");
			return () -> status.applyAsInt(orders.incrementAndGet()) == 200;
		});
	}

	private static ApplicationContext application(Site site, int database) {
		return site.application(
				List.of(LockingApplication.class, Submissions.Web.class, Submissions.Orders.class, Actuator.class,
						ByHand.class),
				"management.endpoints.web.exposure.include=locks", "spring.data.redis.database=" + database);
	}

	/** Prepare a request, unless the site is the rival, which needs no web server. */
	static Operation measured(Site site, Supplier<BooleanSupplier> request) {
		return Operation.query(site.isRival() ? () -> false : request.get());
	}

	static HttpRequest.Builder request(ApplicationContext context, String path) {
		return HttpRequest.newBuilder(
				URI.create("http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port") + path));
	}

	static HttpResponse<String> send(HttpRequest request) {
		return CLIENT.sendAsync(request, BodyHandlers.ofString()).join();
	}

	@ImportAutoConfiguration({ EndpointAutoConfiguration.class, WebEndpointAutoConfiguration.class,
			ManagementContextAutoConfiguration.class, ServletManagementContextAutoConfiguration.class,
			LockActuatorAutoConfiguration.class })
	static class Actuator {

	}

	@RestController
	static class ByHand {

		private static final RedisScript<String> FIND = RedisScript
			.of("return redis.call('GET', KEYS[1]) .. ' ' .. redis.call('PTTL', KEYS[1])", String.class);

		private final StringRedisTemplate redis;

		private final JsonMapper json;

		ByHand(StringRedisTemplate redis, JsonMapper json) {
			this.redis = redis;
			this.json = json;
		}

		@GetMapping("/locks")
		Map<String, Object> list() {
			try (Cursor<String> names = this.redis
				.scan(ScanOptions.scanOptions().match("app:{*}").count(1000).build())) {
				List<String> all = names.stream().distinct().sorted().toList();
				List<String> page = all.subList(0, PAGE);
				return Map.of("names", page, "owners", Objects.requireNonNull(this.redis.opsForValue().multiGet(page)),
						"total", all.size());
			}
		}

		@GetMapping("/locks/{key}")
		Map<String, Object> find(@PathVariable String key) {
			List<String> name = List.of("app:{" + key + "}");
			return Map.of("lock", Objects.requireNonNull(this.redis.execute(FIND, name)), "total", 1);
		}

		@PostMapping("/digested")
		ResponseEntity<Integer> submit(@RequestHeader("Authorization") String user, @RequestBody byte[] content)
				throws NoSuchAlgorithmException {
			MessageDigest digest = MessageDigest.getInstance("SHA-256");
			digest.update(user.getBytes(StandardCharsets.UTF_8));
			String key = "submitted:" + HexFormat.of().formatHex(digest.digest(content));
			return Boolean.TRUE.equals(this.redis.opsForValue().setIfAbsent(key, "", Duration.ofSeconds(5)))
					? ResponseEntity.ok(this.json.readValue(content, Submissions.Order.class).lines().size())
					: ResponseEntity.status(409).build();
		}

	}

}
