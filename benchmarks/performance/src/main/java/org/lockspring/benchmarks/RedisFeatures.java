package org.lockspring.benchmarks;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.function.Function;
import java.util.stream.Stream;

import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockRegistry;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.NamedLocks;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.integration.IntegrationLockRegistry;
import org.lockspring.leader.LeaderElection;
import org.lockspring.shedlock.ShedLockProvider;
import org.redisson.api.RLock;
import org.redisson.api.RLockReactive;
import org.redisson.api.RPermitExpirableSemaphore;
import org.redisson.api.RedissonClient;
import org.redisson.api.RedissonReactiveClient;
import reactor.core.publisher.Mono;

import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.core.script.RedisScript;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;

/** The {@link Features} that need only Redis. All are {@code EFFICIENCY} locks. */
final class RedisFeatures {

	private static final String SHEDLOCK = "ShedLock";

	private static final String REGISTRY = "`RedisLockRegistry`";

	private static final String SEMAPHORE = "Redisson `RPermitExpirableSemaphore`";

	private static final String READ_WRITE = "Redisson `RReadWriteLock`";

	private static final long TTL = Contestants.TTL.toMillis();

	private static final RedisScript<Long> EXTEND = ifOwner("'PEXPIRE', KEYS[1], " + TTL);

	private static final RedisScript<Long> RELEASE = ifOwner("'DEL', KEYS[1]");

	private RedisFeatures() {
	}

	static List<Feature> all() {
		return Stream.of(permits(3), permits(100), List.of(several(20), several(1000)), busy(), interfaces())
			.flatMap(List::stream)
			.toList();
	}

	private static List<Feature> permits(int count) {
		String size = Feature.size(count, "permit");
		Permits none = new Permits("full-" + count, count, count);
		Permits one = new Permits("last-" + count, count, count - 1);
		Permits counted = new Permits("counted-" + count, count, count - 1);
		return List.of(Feature.refused("Permits, all taken", size, SEMAPHORE, none::ours, none::theirs),
				Feature.exclusive("Permits, one free", size, SEMAPHORE, one::ours, one::theirs),
				Feature.granted("`availablePermits`", size, SEMAPHORE, counted::countOurs, counted::countTheirs));
	}

	private static Feature several(int count) {
		List<String> keys = Feature.keys("several", count);
		return Feature.exclusive("Several keys on Redis", Feature.size(count, "key"), Site.redissonLock(count),
				(site) -> Operation.of(site.locks(), keys), (site) -> site.redisson(keys));
	}

	private static List<Feature> busy() {
		return List.of(
				Feature.refused("A refused `tryExecute`", "", SHEDLOCK,
						(site) -> Operation.of(holding(site, LockRequest.of("tried"), 1), LockRequest.of("tried")),
						(site) -> busyShedLock(site, "tried")),
				Feature.refused("A refused method with `SKIP`", "", SHEDLOCK, (site) -> {
					holding(site, LockRequest.of("skipped"), 1);
					LockedCalls.Skipping method = site.bean(LockedCalls.Skipping.class);
					return (body) -> method.run("skipped", body);
				}, (site) -> busyShedLock(site, "skipped")),
				Feature.granted("`isLocked`", "", Site.redissonLock(1), (site) -> {
					LockTemplate template = holding(site, LockRequest.of("asked"), 1);
					return Operation.query(() -> template.isLocked("asked"));
				}, (site) -> {
					RLock lock = site.redisson().getLock("asked");
					if (site.isRival()) {
						lock.lock(Site.LONG.toMillis(), TimeUnit.MILLISECONDS);
					}
					return Operation.query(lock::isLocked);
				}));
	}

	private static List<Feature> interfaces() {
		return List.of(
				Feature.exclusive("A named lock: acquire, extend, release", "", "`SET NX` and two scripts",
						RedisFeatures::named, RedisFeatures::namedByHand),
				Feature.exclusive("A lease: acquire, extend, close", "", SHEDLOCK, RedisFeatures::extended,
						RedisFeatures::extendedShedLock),
				Feature.exclusive("`LockRegistry`", "", REGISTRY,
						(site) -> locks(site.bean(LockRegistry.class)::obtain, "registry"),
						(site) -> locks(registry(site)::obtain, "registry")),
				Feature.exclusive("`IntegrationLockRegistry`", "", REGISTRY,
						(site) -> locks(
								new IntegrationLockRegistry(site.locks(), LockMode.EFFICIENCY, Contestants.TTL)::obtain,
								"integration"),
						(site) -> locks(registry(site)::obtain, "integration")),
				Feature.exclusive("`ShedLockProvider`", "", SHEDLOCK,
						(site) -> Operation.of(new ShedLockProvider(site.locks(), LockMode.EFFICIENCY), "provider"),
						(site) -> Operation.of(shedLock(site), "provider")),
				Feature.exclusive("`executeAsync`", "", "Redisson `tryLockAsync`", RedisFeatures::async,
						RedisFeatures::asyncRedisson),
				Feature.exclusive("`ReactiveLockTemplate`", "", "Redisson `RLockReactive`", RedisFeatures::reactive,
						(site) -> reactive(site, "reactive", RedisFeatures::mono)),
				readWrite("A single reader", true), readWrite("A writer", false),
				Feature.granted("A call on the leader", "", "`LockRegistryLeaderInitiator`", RedisFeatures::leader,
						RedisFeatures::initiator));
	}

	/** Return a site's template, after the rival has taken locks for the whole run. */
	private static LockTemplate holding(Site site, LockRequest request, int count) {
		for (int i = 0; site.isRival() && i < count; i++) {
			site.locks().acquireDetached(request.withTtl(Site.LONG));
		}
		return site.locks();
	}

	private static Operation busyShedLock(Site site, String key) {
		if (site.isRival()) {
			Contestant.require(Operation.lock(shedLock(site), key, Site.LONG).isPresent(), "busy");
		}
		return Operation.of(shedLock(site), key);
	}

	private static LockProvider shedLock(Site site) {
		return ShedLock.provider(site.bean(RedisConnectionFactory.class));
	}

	private static RedisLockRegistry registry(Site site) {
		return new RedisLockRegistry(site.bean(RedisConnectionFactory.class), "registry", Contestants.TTL);
	}

	private static Operation locks(Function<String, Lock> registry, String key) {
		return Operation.of(() -> registry.apply(key));
	}

	private static Operation named(Site site) {
		NamedLocks locks = site.bean(NamedLocks.class);
		String user = site.role().name();
		return (body) -> {
			locks.acquire("named", user, Contestants.TTL);
			locks.extend("named", user, Contestants.TTL);
			body.run();
			Contestant.require(locks.release("named", user), "Not released");
		};
	}

	private static Operation namedByHand(Site site) {
		StringRedisTemplate redis = site.bean(StringRedisTemplate.class);
		String user = site.role().name();
		return (body) -> {
			if (Boolean.TRUE.equals(redis.opsForValue().setIfAbsent("named", user, Contestants.TTL))) {
				Contestant.require(Objects.equals(redis.execute(EXTEND, List.of("named"), user), 1L), "Not extended");
				body.run();
				Contestant.require(Objects.equals(redis.execute(RELEASE, List.of("named"), user), 1L), "Not released");
			}
		};
	}

	private static RedisScript<Long> ifOwner(String command) {
		return RedisScript.of("return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call(" + command + ") or 0",
				Long.class);
	}

	private static Operation extended(Site site) {
		LockTemplate template = site.locks();
		return (body) -> {
			try (LockLease lease = template.acquire("extended")) {
				lease.extend(Contestants.TTL);
				body.run();
			}
		};
	}

	private static Operation extendedShedLock(Site site) {
		LockProvider provider = shedLock(site);
		return (body) -> Operation.lock(provider, "extended", Contestants.TTL).ifPresent((lock) -> {
			SimpleLock extended = lock.extend(Contestants.TTL, Duration.ZERO).orElseThrow();
			body.run();
			extended.unlock();
		});
	}

	private static Operation async(Site site) {
		LockTemplate template = site.locks();
		return (body) -> {
			CompletableFuture<Boolean> work = new CompletableFuture<>();
			CompletableFuture<Boolean> released = template.executeAsync("async", (lease) -> work);
			work.complete(Operation.run(body));
			released.join();
		};
	}

	private static Operation asyncRedisson(Site site) {
		RedissonClient client = site.redisson();
		long owner = 1;
		return (body) -> {
			RLock lock = client.getLock("async");
			if (lock.tryLockAsync(0, TTL, TimeUnit.MILLISECONDS, owner).toCompletableFuture().join()) {
				body.run();
				lock.unlockAsync(owner).toCompletableFuture().join();
			}
		};
	}

	private static Operation reactive(Site site) {
		ReactiveLockTemplate template = site.bean(ReactiveLockTemplate.class);
		return (body) -> template.execute("reactive", (lease) -> mono(body)).block();
	}

	/** Return a chain under Redisson's reactive lock. */
	static Operation reactive(Site site, String key, Function<Runnable, Mono<Boolean>> chain) {
		RedissonReactiveClient client = site.redisson().reactive();
		long owner = 1;
		return (body) -> {
			RLockReactive lock = client.getLock(key);
			lock.tryLock(0, TTL, TimeUnit.MILLISECONDS, owner)
				.filter(Boolean::booleanValue)
				.flatMap((locked) -> chain.apply(body).then(lock.unlock(owner)))
				.block();
		};
	}

	private static Mono<Boolean> mono(Runnable body) {
		return Mono.fromSupplier(() -> Operation.run(body));
	}

	/** The rival of a reader is a writer, and that of a writer a reader. */
	private static Feature readWrite(String name, boolean reader) {
		String key = reader ? "read" : "written";
		Function<Function<Site, ReadWriteLock>, Function<Site, Operation>> operations = (locks) -> (site) -> {
			ReadWriteLock lock = locks.apply(site);
			return Operation.of((reader != site.isRival()) ? lock::readLock : lock::writeLock);
		};
		return Feature.exclusive(name, "", READ_WRITE,
				operations.apply((site) -> site.bean(LockRegistry.class).obtainReadWrite(key)),
				operations.apply((site) -> site.redisson().getReadWriteLock(key)));
	}

	/** Each site leads its own election. Neither library sends a request for a call. */
	private static Operation leader(Site site) {
		LeaderElection election = new LeaderElection(LockRequest.of(site.role().name()), site.locks(), (event) -> {
		});
		election.start();
		return (body) -> election.execute((lease) -> Operation.run(body));
	}

	private static Operation initiator(Site site) {
		LockRegistryLeaderInitiator initiator = new LockRegistryLeaderInitiator(registry(site),
				new DefaultCandidate("candidate", site.role().name()));
		initiator.start();
		return Operation.query(() -> initiator.getContext().isLeader());
	}

	/** A key with permits, of which the rival has taken some. */
	private record Permits(String key, int count, int taken) {

		Operation ours(Site site) {
			LockRequest request = LockRequest.of(this.key).withPermits(this.count);
			return Operation.of(holding(site, request, this.taken), request);
		}

		Operation countOurs(Site site) {
			LockTemplate template = holding(site, LockRequest.of(this.key).withPermits(this.count), this.taken);
			return Operation.query(() -> template.availablePermits(this.key, this.count) == this.count - this.taken);
		}

		Operation theirs(Site site) {
			RPermitExpirableSemaphore semaphore = semaphore(site);
			return (body) -> {
				String permit = semaphore.tryAcquireAsync(0, TTL, TimeUnit.MILLISECONDS).toCompletableFuture().join();
				if (permit != null) {
					body.run();
					semaphore.release(permit);
				}
			};
		}

		Operation countTheirs(Site site) {
			RPermitExpirableSemaphore semaphore = semaphore(site);
			return Operation.query(() -> semaphore.availablePermits() == this.count - this.taken);
		}

		private RPermitExpirableSemaphore semaphore(Site site) {
			RPermitExpirableSemaphore semaphore = site.redisson().getPermitExpirableSemaphore(this.key);
			if (site.isRival()) {
				semaphore.trySetPermits(this.count);
				Contestant.require(semaphore.tryAcquire(this.taken).size() == this.taken, "busy");
			}
			return semaphore;
		}

	}

}
