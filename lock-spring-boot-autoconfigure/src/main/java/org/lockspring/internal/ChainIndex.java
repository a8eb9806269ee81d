package org.lockspring.internal;

import org.aopalliance.intercept.MethodInvocation;

/**
 * The index of an invocation in its chain of advice. Advice that calls {@code proceed()}
 * again without a clone skips all later advice. That is harmless for the application's
 * last advice, until the library puts a transaction behind it. Spring has no API that
 * would prevent this.
 */
public record ChainIndex(MethodInvocation invocation, int index) {

	/** Remember the advice that is running. */
	public ChainIndex(MethodInvocation invocation) {
		this(invocation, (int) PrivateMember.CHAIN_INDEX.get(invocation).orElse(0));
	}

	/** Let the next {@code proceed()} of earlier advice return to this index. */
	public void rewind() {
		PrivateMember.CHAIN_INDEX.set(this.invocation, this.index - 1);
	}

}
