package org.lockspring;

import org.jspecify.annotations.Nullable;

/**
 * A lock is defined in a way that cannot work. The library throws this exception at
 * startup if it can see the definition there, and otherwise at the first use.
 * <p>
 * The message ends with the remedy, except while {@code SpringApplication} refreshes its
 * context. Spring then logs the message, and Spring Boot shows the remedy as the action
 * of its failure analysis. A stack trace has it as a suppressed exception.
 *
 * @since 0.1.0
 */
@SuppressWarnings("this-escape") // addSuppressed is final
public class InvalidLockDefinitionException extends LockException {

	private final String subject;

	private final String problem;

	private final String remedy;

	/**
	 * Create an exception.
	 * @param subject what is defined: {@code class#method} and the attribute, or a
	 * property
	 * @param problem what is wrong with it, a clause that completes the message
	 * @param remedy what to type instead
	 */
	public InvalidLockDefinitionException(String subject, String problem, String remedy) {
		this(subject, problem, remedy, null);
	}

	/**
	 * Create an exception.
	 * @param subject what is defined: {@code class#method} and the attribute, or a
	 * property
	 * @param problem what is wrong with it, a clause that completes the message
	 * @param remedy what to type instead
	 * @param cause what found it wrong, if anything did
	 */
	public InvalidLockDefinitionException(String subject, String problem, String remedy, @Nullable Throwable cause) {
		this(subject, problem, remedy, cause, isStarting());
	}

	private InvalidLockDefinitionException(String subject, String problem, String remedy, @Nullable Throwable cause,
			boolean starting) {
		super(subject + ": " + problem + (starting ? "" : ". " + remedy), cause);
		if (starting) {
			addSuppressed(new Remedy(remedy));
		}
		this.subject = subject;
		this.problem = problem;
		this.remedy = remedy;
	}

	private static boolean isStarting() {
		return StackWalker.getInstance()
			.walk((frames) -> frames
				.anyMatch((frame) -> frame.getClassName().equals("org.springframework.boot.SpringApplication")
						&& frame.getMethodName().equals("refresh")));
	}

	/**
	 * Return the definition that cannot work.
	 * @return {@code class#method} and the attribute, or a property
	 */
	public String getSubject() {
		return this.subject;
	}

	/**
	 * Return the problem.
	 * @return a clause
	 */
	public String getProblem() {
		return this.problem;
	}

	/**
	 * Return how to fix the problem.
	 * @return one or more sentences
	 */
	public String getRemedy() {
		return this.remedy;
	}

	/** Keeps the remedy for code that catches the failure, such as a test runner. */
	private static final class Remedy extends RuntimeException {

		Remedy(String text) {
			super(text, null, false, false);
		}

	}

}
