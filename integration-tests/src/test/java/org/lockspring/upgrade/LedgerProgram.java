package org.lockspring.upgrade;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.bind.annotation.RestControllerAdvice;

/** A web application that moves money under locks, and holds locks on request. */
@RestController
@RestControllerAdvice
@EnableAutoConfiguration
class LedgerProgram {

	/** The tests' class path has many more, which would only slow the start. */
	private static final String NEEDED = "org\\.lockspring\\..*|org\\.springframework\\.boot\\.(autoconfigure|actuate|data\\.redis|health|http\\.converter|jackson|jdbc|micrometer|servlet|tomcat|transaction|webmvc)\\..*";

	private final Map<String, Hold> holds = new ConcurrentHashMap<>();

	private final LockTemplate locks;

	private final JdbcTemplate jdbc;

	private final ApplicationContext context;

	LedgerProgram(LockTemplate locks, JdbcTemplate jdbc, ApplicationContext context) {
		this.locks = locks;
		this.jdbc = jdbc;
		this.context = context;
	}

	/**
	 * Run one instance after the other. A line of the input has an instance's arguments,
	 * separated by tabs, and the next line closes that instance.
	 */
	public static void main(String[] unused) throws IOException {
		System.setProperty("spring.autoconfigure.exclude",
				ImportCandidates.load(AutoConfiguration.class, null)
					.getCandidates()
					.stream()
					.filter((name) -> !name.matches(NEEDED))
					.collect(Collectors.joining(",")));
		BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
		for (String line = input.readLine(); line != null; line = input.readLine()) {
			try (ConfigurableApplicationContext context = SpringApplication.run(LedgerProgram.class,
					line.split("\t", -1))) {
				System.out.println("PORT " + context.getEnvironment().getProperty("local.server.port") + " READY");
				input.readLine();
			}
			System.out.println("LEDGER CLOSED");
		}
	}

	@Bean
	@ConditionalOnProperty("ledger.mongodb")
	static MongoDatabaseFactory mongoDatabase(@Value("${ledger.mongodb}") String uri) {
		return new SimpleMongoClientDatabaseFactory(uri);
	}

	/** Hold a lock until {@link #release}, and return its token. */
	@GetMapping("/hold")
	public String hold(String key, LockMode mode, long seconds) {
		LockRequest request = LockRequest.of(key).withMode(mode).withWaitTime(Duration.ofSeconds(seconds));
		CompletableFuture<LockLease> granted = new CompletableFuture<>();
		CompletableFuture<String> end = new CompletableFuture<>();
		CompletableFuture<String> result = CompletableFuture.supplyAsync(() -> this.locks.execute(request, (lease) -> {
			granted.complete(lease);
			return end.join();
		}), new SimpleAsyncTaskExecutor());
		LockLease lease = (LockLease) CompletableFuture.anyOf(granted, result).join();
		this.holds.put(key, new Hold(end, result));
		return String.valueOf(lease.fencingToken());
	}

	/** Keep a lock whose first renewal is due in 3 s. */
	@GetMapping("/keep")
	public String keep() {
		var unused = this.locks.executeAsync(LockRequest.of("kept").withTtl(Duration.ofSeconds(9)),
				(lease) -> new CompletableFuture<String>());
		return "kept";
	}

	@GetMapping("/release")
	public String release(String key) {
		Hold hold = this.holds.remove(key);
		hold.end().complete("released");
		return hold.result().join();
	}

	/** Claim as a holder would that has stalled since it received a token. */
	@GetMapping("/claim")
	public String claim(String key, long token) {
		this.context.getBean(FencingGuard.class)
			.claim(this.context.getEnvironment().getProperty("spring.application.name") + ":{" + key + "}",
					new FencingToken(token));
		return "claimed";
	}

	/** Move 1 from Alice to Bob. Without its locks, this loses updates. */
	@GetMapping("/transfer")
	@Transactional
	@DistributedLock(key = "alice", mode = LockMode.CORRECTNESS, waitTime = "2m")
	@DistributedLock(key = "bob", mode = LockMode.CORRECTNESS, waitTime = "2m")
	public String transfer() {
		add("alice", -1);
		add("bob", 1);
		return CurrentLock.fencingToken("alice").toString();
	}

	@GetMapping("/ignore-token")
	@DistributedLock(key = "ignored", mode = LockMode.CORRECTNESS)
	public String ignoreToken() {
		return "ignored";
	}

	private void add(String account, long amount) {
		long balance = this.jdbc.queryForObject("SELECT balance FROM account WHERE name = ?", Long.class, account);
		this.jdbc.update("UPDATE account SET balance = ? WHERE name = ?", balance + amount, account);
	}

	@GetMapping("/meters")
	public String meters() {
		return this.context.getBean(MeterRegistry.class)
			.getMeters()
			.stream()
			.map(Meter::getId)
			.filter((id) -> id.getName().startsWith("lock"))
			.flatMap((id) -> id.getTags().stream().map((tag) -> id.getName() + " " + id.getType() + " " + tag))
			.collect(Collectors.joining("\n"));
	}

	@ExceptionHandler
	public String failed(RuntimeException ex) {
		return ex.toString();
	}

	private record Hold(CompletableFuture<String> end, CompletableFuture<String> result) {
	}

}
