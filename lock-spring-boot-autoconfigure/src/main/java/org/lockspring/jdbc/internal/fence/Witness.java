package org.lockspring.jdbc.internal.fence;

import java.util.function.BooleanSupplier;

import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.transaction.internal.ClaimStatus;

/**
 * A second lock that a claim takes, and that only its transaction can have. A borrower
 * tests it on its own connection. The key's row could not serve, because a successor may
 * be the one who has locked that.
 */
@FunctionalInterface
public interface Witness {

	Witness NONE = (session, confirmed) -> ClaimStatus.NONE;

	/**
	 * As {@link org.lockspring.transaction.internal.OpenClaim#status}, in the transaction
	 * of a session. Any thread may call this.
	 */
	ClaimStatus ask(JdbcSession session, BooleanSupplier confirmed);

}
