package org.lockspring.r2dbc.internal;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.sql.internal.Blockage;
import org.lockspring.sql.internal.BlockedLocks;
import org.lockspring.sql.internal.FenceClaim;
import reactor.core.publisher.Mono;

import org.springframework.beans.factory.BeanFactory;

/** Reports the claims of one guard that an open transaction blocks. */
final class BlockedClaims {

	/** Applications select these messages by the name of the public class. */
	private static final Log logger = LogFactory.getLog("org.lockspring.r2dbc.R2dbcFencingGuard");

	/** Outlasts the transaction of most healthy holders. */
	private static final Duration BRIEF_WAIT = Duration.ofMillis(100);

	/** MySQL and MariaDB round that wait up to a second, and H2 has its own limit. */
	private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(5);

	private final R2dbcDatabases databases;

	/** {@code false} for a router, which chooses its database by the subscriber. */
	private final boolean checkable;

	/** A check outlasts its timeout behind a table lock, and keeps its connection. */
	private volatile boolean checking;

	private volatile BlockedLocks locks = new BlockedLocks();

	BlockedClaims(R2dbcDatabases databases, boolean checkable) {
		this.databases = databases;
		this.checkable = checkable;
	}

	void join(BeanFactory beanFactory) {
		this.locks = BlockedLocks.in(beanFactory);
	}

	void timedOut(FenceClaim claim) {
		if (this.checkable) {
			Row row = new Row(claim);
			this.locks.suspect(this, row, row.remedy::get);
		}
	}

	void claimed(String resource) {
		this.locks.claimed(this, resource);
	}

	private final class Row extends Blockage {

		private final FenceClaim claim;

		private final AtomicReference<String> remedy = new AtomicReference<>("");

		Row(FenceClaim claim) {
			super(logger, claim.resource());
			this.claim = claim;
		}

		@Override
		protected State check() {
			if (BlockedClaims.this.checking) {
				return State.UNKNOWN;
			}
			AtomicBoolean blocked = new AtomicBoolean();
			BlockedClaims.this.databases.withConnection(CHECK_TIMEOUT, (connection) -> {
				R2dbcSession session = BlockedClaims.this.databases.session(connection);
				this.remedy.set(session.database().blockerRemedy("lock_fence"));
				return new FenceRow(session, this.claim, BRIEF_WAIT).isBlocked()
					.doOnSubscribe((begun) -> BlockedClaims.this.checking = true)
					.doOnTerminate(() -> BlockedClaims.this.checking = false)
					.flatMap((found) -> Mono.fromRunnable(() -> blocked.set(found)));
			}).block();
			return blocked.get() ? State.BLOCKED : State.FREE;
		}

	}

}
