package org.lockspring.jdbc.internal.fence;

import java.sql.Connection;
import java.util.function.BooleanSupplier;

import org.lockspring.transaction.internal.ClaimStatus;
import org.lockspring.transaction.internal.OpenClaim;

/** The claim of an open JDBC transaction, whose witness any connection can test. */
interface JdbcOpenClaim extends OpenClaim {

	/** As {@link #status}, in the open transaction of a connection. */
	ClaimStatus statusOn(Connection connection, BooleanSupplier confirmed);

	/** As {@link #statusAfterCommit(BooleanSupplier)}, for a commit by hand. */
	ClaimStatus statusAfterCommit(Connection committed, BooleanSupplier confirmed);

}
