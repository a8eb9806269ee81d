package org.lockspring.transaction.internal.fence;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.jspecify.annotations.Nullable;
import org.lockspring.transaction.internal.JointGuard;
import org.lockspring.transaction.internal.OpenClaim;

/**
 * Consecutive {@linkplain Claim claims} of one transaction that share their requests. The
 * first member that needs a request sends it for all. If that does not succeed for all,
 * each member sends its own. Belongs to the transaction's thread.
 */
final class JointClaim {

	private final JointGuard guard;

	private final List<Claim> members;

	/** The plan of every member. */
	private final ClaimPlan plan;

	/** The answers that their members have not taken yet. */
	private final Map<Claim, OpenClaim> answers = new HashMap<>();

	/** The members that have taken theirs. The lease of another may be released. */
	private final List<Claim> owners = new ArrayList<>();

	/** The members that have passed their checks, and have not asked since. */
	private final Set<Claim> secured = new HashSet<>();

	private boolean sent;

	private boolean checked;

	JointClaim(JointGuard guard, List<Claim> members, ClaimPlan plan) {
		this.guard = guard;
		this.members = members;
		this.plan = plan;
	}

	/** Return a member's claim; {@code null} if it has to send its own. */
	@Nullable OpenClaim open(Claim member) {
		if (!this.sent) {
			this.sent = true;
			List<OpenClaim> opened = this.guard.openClaims(describe(this.members), this.plan.comparesSnapshot());
			for (int i = 0; i < opened.size(); i++) {
				this.answers.put(this.members.get(i), opened.get(i));
			}
		}
		OpenClaim answer = this.answers.remove(member);
		if (answer != null) {
			this.owners.add(member);
		}
		return answer;
	}

	/** As {@link Claim#secure}, or return {@code false} to leave that to the member. */
	boolean secure(Claim member) {
		if (!this.checked) {
			this.checked = true;
			if (passesChecks()) {
				this.secured.addAll(this.owners);
			}
		}
		return this.secured.remove(member);
	}

	private boolean passesChecks() {
		// Other threads rely on the order of closing and waiting. A lost lease fails
		// without a request, and a claim in doubt needs one of its own
		if (this.owners.isEmpty() || this.owners.stream()
			.anyMatch((each) -> each.crossesThreads() || each.isInDoubt() || !each.isValid())) {
			return false;
		}
		this.owners.forEach(Claim::close);
		List<JointGuard.Member> all = describe(this.owners);
		// The lookup counts only under a claim that is in force
		return (this.owners.stream().noneMatch(Claim::needsRepetition) || this.guard.repeat(all))
				&& (this.plan.lookup() == ClaimPlan.Lookup.NEVER || !this.guard.hasNewerCommits(all));
	}

	private static List<JointGuard.Member> describe(List<Claim> claims) {
		return claims.stream().map(Claim::describe).toList();
	}

}
