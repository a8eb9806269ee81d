package org.lockspring.actuate.internal;

import java.security.Principal;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockException;
import org.lockspring.LockRequest;
import org.lockspring.LockRun;
import org.lockspring.assumption.LockAssumptions;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.HeldLocks;
import org.lockspring.core.HeldLocks.HeldLock;
import org.lockspring.core.LocalLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.internal.queue.LockPage;
import org.lockspring.core.internal.queue.LockPages;
import org.lockspring.once.LockRuns;
import org.lockspring.sql.internal.Blockage;
import org.lockspring.sql.internal.BlockedLocks;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.Show;
import org.springframework.boot.actuate.endpoint.annotation.DeleteOperation;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.Selector.Match;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.WebEndpoint;
import org.springframework.core.io.support.SpringFactoriesLoader;

/**
 * Shows the locks that all instances hold, those that this instance holds or waits for,
 * and the assumptions behind them, and releases a lock whose holder does not end. The
 * users of named locks, and keys that the request does not name, are masked unless the
 * user may see them.
 *
 * @since 0.1.0
 */
@WebEndpoint(id = "locks", defaultAccess = Access.READ_ONLY)
public final class LocksEndpoint implements AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(LocksEndpoint.class);

	private static final String ASSUMPTIONS = "assumptions";

	private static final int DEFAULT_LIMIT = 100;

	/** A job has a run for each period or key, so this list is nearly always full. */
	private static final int DEFAULT_RUNS = 5;

	/** The most locks to read from a store, whatever page the user asks for. */
	private static final int MAX_LOCKS = 10_000;

	/** The description of a lock that nobody holds or waits for, and that has no run. */
	private static final Map<String, Object> NOTHING = Map.of("allInstances", List.of(), "total", 0, "thisInstance",
			List.of(), "thisInstanceTotal", 0);

	private final LockPages pages = SpringFactoriesLoader
		.loadFactories(LockPages.class, LockPages.class.getClassLoader())
		.get(0);

	private final LockTemplate template;

	private final HeldLocks stored;

	private final LockAssumptions assumptions;

	private final Supplier<@Nullable LockRuns> runs;

	private final BlockedLocks blocked;

	private final StoredNames names;

	private final Show showKeys;

	private final Set<String> roles;

	/**
	 * Create an endpoint.
	 * @param template whose locks to show
	 * @param stored reads the locks of all instances
	 * @param assumptions the assumptions behind them
	 * @param runs supplies the runs of work that is done once; {@code null} if no table
	 * remembers them
	 * @param blocked the keys that open transactions block
	 * @param namespace the namespace of the locks
	 * @param showKeys when to show keys
	 * @param roles the roles that may see keys if {@code showKeys} asks for
	 * authorization; empty for all authenticated users
	 */
	public LocksEndpoint(LockTemplate template, HeldLocks stored, LockAssumptions assumptions,
			Supplier<@Nullable LockRuns> runs, BlockedLocks blocked, String namespace, Show showKeys,
			Set<String> roles) {
		this.template = template;
		this.stored = stored;
		this.assumptions = assumptions;
		this.runs = runs;
		this.blocked = blocked;
		this.names = new StoredNames(namespace);
		this.showKeys = showKeys;
		this.roles = roles;
	}

	/**
	 * Return a page of the locks that all instances hold, in the order of their keys,
	 * those that this instance holds or waits for, those that are blocked, and the latest
	 * runs of work that is done once. If a store cannot list its locks, the answer
	 * contains the reason.
	 * @param user the user
	 * @param page the number of the page of {@code allInstances}; 0 if it is not set
	 * @param limit the maximum length of each list; if it is not set, 100, or 5 runs
	 * @return the lists, and how much they leave out: {@code total},
	 * {@code thisInstanceTotal}, {@code blockedTotal} and {@code moreRuns}.
	 * {@code totalCapped} means that a store has at least 10,000 locks, and that the
	 * others are missing
	 */
	@ReadOperation
	@SuppressWarnings("deprecation") // Spring Boot 3 ignores JSpecify
	public Map<String, Object> locks(SecurityContext user, @org.springframework.lang.Nullable @Nullable Integer page,
			@org.springframework.lang.Nullable @Nullable Integer limit) {
		int size = size(limit);
		long first = (page != null) ? (long) Math.max(0, page) * size : 0;
		int runs = (limit != null) ? size : DEFAULT_RUNS;
		Mask mask = mask(user, true);
		Map<String, Object> locks = describe(mask, null, size,
				() -> this.pages.stored(this.stored, MAX_LOCKS, first, size));
		// One more run tells whether the list is complete
		addRuns(locks, mask, runs, (all) -> all.list(runs + 1));
		return locks;
	}

	private static int size(@Nullable Integer limit) {
		return (limit != null) ? Math.max(0, Math.min(limit, Integer.MAX_VALUE - 1)) : DEFAULT_LIMIT;
	}

	/**
	 * Describe one lock or the assumptions as {@link #find} does, with the default limit.
	 * @param user the user
	 * @param path the key, which may contain slashes, or {@code assumptions}
	 * @return {@code null} if nobody holds the lock or waits for it, and there is no run
	 */
	public @Nullable Map<String, ?> lock(SecurityContext user, String... path) {
		return find(user, null, path);
	}

	/**
	 * Return the holder of one lock, the callers of this instance that wait for it, and
	 * the last run if its work is done once; or the assumptions and their {@code total}.
	 * @param user the user
	 * @param limit the maximum length of each list; 100 if it is not set
	 * @param path the key, which may contain slashes, or {@code assumptions}
	 * @return {@code null} if nobody holds the lock or waits for it, and there is no run
	 */
	@ReadOperation
	@SuppressWarnings("deprecation") // Spring Boot 3 ignores JSpecify
	public @Nullable Map<String, ?> find(SecurityContext user,
			@org.springframework.lang.Nullable @Nullable Integer limit,
			@Selector(match = Match.ALL_REMAINING) String... path) {
		String key = String.join("/", path);
		if (key.equals(ASSUMPTIONS)) {
			List<LockAssumptions.Result> latest = this.assumptions.latest();
			return Map.of(ASSUMPTIONS, latest.stream().limit(size(limit)).toList(), "total", latest.size());
		}
		Mask mask = mask(user, false);
		Map<String, Object> found = describe(mask, key, size(limit), () -> stored(key, size(limit)));
		addRuns(found, mask, size(limit), (all) -> all.findLast(key).stream().toList());
		return found.equals(NOTHING) ? null : found;
	}

	private LockPage<HeldLock> stored(String key, int size) {
		List<HeldLock> held = this.stored.find(key).stream().toList();
		return new LockPage<>((size > 0) ? held : List.of(), held.size(), false);
	}

	/**
	 * Release a lock that a caller of any instance holds. A caller of this instance is
	 * notified of the loss at once, others when they next renew their leases.
	 * @param user the user, whose name is logged
	 * @param owner the exact owner, as the read operations show it
	 * @param path the key
	 * @return status 204, or 404 if that owner does not hold the lock
	 */
	@DeleteOperation
	public WebEndpointResponse<Void> release(SecurityContext user, String owner,
			@Selector(match = Match.ALL_REMAINING) String... path) {
		String key = String.join("/", path);
		Principal principal = user.getPrincipal();
		String requester = (principal != null) ? LockRequest.describe(principal.getName()) : "an anonymous user";
		boolean released;
		try {
			released = this.template.revoke(key, owner, requester + " has released it through /actuator/locks")
					|| this.stored.release(key, owner);
		}
		catch (UnsupportedOperationException ex) {
			String reason = String.valueOf(ex.getMessage());
			throw new InvalidEndpointRequestException(reason, reason, ex);
		}
		if (released) {
			logger.warn("Lock %s, held by '%s', was released through /actuator/locks by %s"
				.formatted(LockRequest.describe(key), owner, requester));
		}
		return new WebEndpointResponse<>(
				released ? WebEndpointResponse.STATUS_NO_CONTENT : WebEndpointResponse.STATUS_NOT_FOUND);
	}

	/**
	 * Describe locks. A store that does not answer does not hide the callers of this
	 * instance, which may wait for it.
	 * @param key the key of the only lock to describe; {@code null} for all
	 * @param size the maximum length of each list
	 */
	private Map<String, Object> describe(Mask mask, @Nullable String key, int size, Supplier<LockPage<HeldLock>> all) {
		Map<String, Object> locks = new LinkedHashMap<>();
		try {
			LockPage<HeldLock> held = all.get();
			locks.put("allInstances", held.locks().stream().map(mask::apply).toList());
			locks.put("total", held.total());
			if (held.capped()) {
				locks.put("totalCapped", true);
			}
		}
		catch (UnsupportedOperationException | LockException ex) {
			locks.put("failure", String.valueOf(ex.getMessage()));
		}
		LockPage<LocalLock> local = this.pages.local(this.template, key, size);
		locks.put("thisInstance", local.locks().stream().map(mask::apply).toList());
		locks.put("thisInstanceTotal", local.total());
		List<Blockage> blockages = this.blocked.list()
			.stream()
			.filter((blockage) -> key == null || List.of(this.names.of(key), key).contains(blockage.resource()))
			.toList();
		if (!blockages.isEmpty()) {
			locks.put("blocked", blockages.stream().limit(size).map((blockage) -> describe(mask, blockage)).toList());
			locks.put("blockedTotal", blockages.size());
		}
		return locks;
	}

	private Map<String, Object> describe(Mask mask, Blockage blockage) {
		// The resource of a sender, or of a direct claim, is no name of this namespace
		String name = blockage.resource();
		boolean own = name.startsWith(this.names.prefix()) && name.endsWith("}");
		Map<String, Object> fields = new LinkedHashMap<>();
		fields.put("key", mask.key(own ? this.names.key(name) : name));
		fields.put("since", blockage.since());
		fields.put("lastSeen", blockage.lastSeen());
		return fields;
	}

	private void addRuns(Map<String, Object> locks, Mask mask, int size, Function<LockRuns, List<LockRun>> latest) {
		try {
			LockRuns all = this.runs.get();
			List<LockRun> found = (all != null) ? latest.apply(all) : List.of();
			if (!found.isEmpty()) {
				locks.put("runs", found.stream().limit(size).map((run) -> run.withKey(mask.key(run.key()))).toList());
				locks.put("moreRuns", found.size() > size);
			}
		}
		catch (LockException ex) {
			// A database that is down must not hide the locks
			logger.debug("The runs of run-once jobs cannot be read", ex);
		}
	}

	/** Return the mask of a response. One for a single key has no key to hide. */
	private Mask mask(SecurityContext user, boolean listing) {
		boolean hidden = !this.showKeys.isShown(user, this.roles);
		return new Mask(hidden && listing, hidden);
	}

}
