package org.lockspring;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.FencingTokenRegressionException;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.report.AlreadyLogged;
import org.lockspring.transaction.internal.TransactionConflictException;
import org.mybatis.spring.MyBatisSystemException;

import org.springframework.dao.CannotAcquireLockException;
import org.springframework.transaction.TransactionSystemException;

/** Every kind of failure, with its classification. All of them contain a secret. */
public final class LockFailures {

	public static final String SECRET = "secret";

	private LockFailures() {
	}

	public static List<Failure> all() {
		FencingToken older = new FencingToken(41, SECRET);
		FencingToken newer = new FencingToken(42, SECRET);
		StaleFencingTokenException stale = new StaleFencingTokenException(SECRET, older, newer, SECRET);
		return List.of(new Failure("busy", busy(), true, 409, "Resource busy"),
				new Failure("outage", outage(), true, 503, "Lock unavailable"),
				new Failure("blocked", suppressing(outage(), new AlreadyLogged()), true, 503, "Lock unavailable"),
				new Failure("lost", lost(), true, 503, "Lock lost"),
				new Failure("stale", stale, true, 503, "Lock lost"),
				new Failure("regression", new FencingTokenRegressionException(SECRET, older, newer, SECRET), true, 503,
						"Lock lost"),
				new Failure("conflict", new TransactionConflictException(SECRET), true, 409, "Resource changed"),
				internal("own-deadlock", new CannotAcquireLockException(SECRET)),
				new Failure("done", done(), false, 409, "Already done"),
				internal("inner-done", new WorkAlreadyDoneException(SECRET, done())), internal("unknown", unknown()),
				internal("missing-table", new LockUnavailableException(SECRET, null, false)),
				internal("interrupted", new LockNotAcquiredException(SECRET, new InterruptedException())),
				internal("interrupted-client",
						new LockUnavailableException(SECRET, new IllegalStateException(new InterruptedException()),
								true)),
				internal("key", new LockKeyException(SECRET, busy())),
				internal("definition", new InvalidLockDefinitionException(SECRET, SECRET, SECRET, outage())),
				// FencedRequests answers it, if the application has that bean
				internal("sender", new SenderLockException(SenderLockException.Reason.STALE, SECRET, SECRET, stale)),
				new Failure("joined", new CompletionException(busy()), true, 409, "Resource busy"),
				new Failure("awaited", new ExecutionException(new CompletionException(lost())), true, 503, "Lock lost"),
				new Failure("joined-done", new CompletionException(done()), false, 409, "Already done"),
				internal("joined-unknown", new CompletionException(unknown())),
				internal("joined-nothing", new CompletionException(SECRET, null)),
				internal("caused-by-unknown", new LockLostException(SECRET, unknown())),
				internal("suppressed-unknown", suppressing(lost(), unknown())),
				internal("joined-under-lost-lock", suppressing(new CompletionException(lost()), lost())),
				internal("busy-under-lost-lock", suppressing(busy(), lost())),
				new Failure("lost-twice", suppressing(lost(), lost()), true, 503, "Lock lost"),
				internal("mybatis", new MyBatisSystemException(SECRET, lost())),
				internal("commit", new TransactionSystemException(SECRET, lost())),
				internal("translated", new IllegalStateException(SECRET, busy())),
				internal("unrelated", new IllegalStateException(SECRET)));
	}

	private static Failure internal(String name, Exception exception) {
		return new Failure(name, exception, false, 500, "");
	}

	private static Exception suppressing(Exception exception, Exception suppressed) {
		exception.addSuppressed(suppressed);
		return exception;
	}

	private static LockNotAcquiredException busy() {
		return new LockNotAcquiredException(SECRET, SECRET, new LockHolder(SECRET, null, null));
	}

	private static LockUnavailableException outage() {
		return new LockUnavailableException(SECRET, new IllegalStateException(SECRET), true);
	}

	private static LockLostException lost() {
		return new LockLostException(SECRET);
	}

	private static LockOutcomeUnknownException unknown() {
		return new LockOutcomeUnknownException(SECRET, lost());
	}

	private static WorkAlreadyDoneException done() {
		return new WorkAlreadyDoneException(
				new LockRun(SECRET, "", null, LockRun.Outcome.COMMITTED, SECRET, Instant.EPOCH, Duration.ZERO));
	}

	public record Failure(String name, Exception exception, boolean retry, int status, String title) {

	}

}
