package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.internal.ManagedLease;
import org.lockspring.sql.internal.SqlEffect;
import org.lockspring.sql.internal.SqlKind;
import org.lockspring.transaction.internal.EfficiencyLeases;
import org.lockspring.transaction.internal.TransactionState;

/**
 * The locks under which one connection's transaction may have written, for a commit that
 * the fence does not check.
 */
final class OpenWrites {

	private final Connection connection;

	private final ConnectionRules rules;

	private final Set<ManagedLease> fenced = new LinkedHashSet<>(0);

	/** The locks for which the claim of another transaction protects the writes. */
	private final Set<ManagedLease> covered = new LinkedHashSet<>(0);

	/** The locks of the 'transaction' backend, which only count the commit. */
	private final Set<ManagedLease> rowLocks = new LinkedHashSet<>(0);

	private final EfficiencyLeases unfenced = new EfficiencyLeases();

	/** The leases of the last write, which is often one of many. */
	private List<LockLease> lastLeases = List.of();

	/** Whether there was more than procedures and functions, which may only read. */
	private boolean certain;

	OpenWrites(Connection connection, ConnectionRules rules) {
		this.connection = connection;
		this.rules = rules;
	}

	static boolean needsClaim(LockLease lease) {
		return lease.mode() == LockMode.CORRECTNESS && ManagedLease.of(lease).isFromStore();
	}

	/**
	 * Note a statement that may write.
	 * @param claims whether its commit needs the claims of the CORRECTNESS locks
	 */
	@SuppressWarnings("ReferenceEquality") // the list is kept until a lease changes
	void add(SqlKind kind, List<LockLease> leases, boolean claims) {
		this.certain |= kind.has(SqlEffect.WRITES);
		if (leases == this.lastLeases && (!claims || needClaims())) {
			return;
		}
		this.lastLeases = leases;
		boolean inCallback = TransactionState.current().isCompleted();
		for (LockLease each : leases) {
			ManagedLease lease = ManagedLease.of(each);
			if (claims && needsClaim(lease)) {
				((inCallback && this.rules.isCoveredByOuter(lease)) ? this.covered : this.fenced).add(lease);
			}
			// Spring commits such writes while it cleans up, and hides a refusal
			if (!inCallback || !this.rules.isBound(this.connection)) {
				this.unfenced.add(lease);
			}
			if (lease.belongsToTransaction()) {
				this.rowLocks.add(lease);
			}
		}
	}

	boolean needClaims() {
		return !this.fenced.isEmpty();
	}

	/** Claim the tokens, and fail if a lock is lost. */
	void check() {
		if ((needClaims() || this.unfenced.hasLost()) && (this.certain || this.rules.canWrite(this.connection))) {
			this.unfenced.check();
			this.covered.addAll(this.rules.claimBeforeCommit(this.connection, List.copyOf(this.fenced)));
		}
		this.covered.forEach((lease) -> this.rules.checkCovered(this.connection, lease));
	}

	/** After the commit, fail if a borrowed claim has not lasted until then. */
	void confirm() {
		this.covered.forEach((lease) -> this.rules.confirmCovered(this.connection, lease));
	}

	/** Note that a later failure cannot promise that nothing was committed. */
	void mayCommit() {
		this.unfenced.mayCommit();
		this.rowLocks.forEach((lease) -> lease.committed(false));
	}

}
