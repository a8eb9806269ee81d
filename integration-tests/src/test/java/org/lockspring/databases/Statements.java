package org.lockspring.databases;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;

/**
 * Records the statements and commits of a {@link Disguise#pool}, and can pause before
 * one.
 */
final class Statements implements MethodInterceptor {

	private final List<String> sent = new CopyOnWriteArrayList<>();

	private static final ThreadLocal<Map<String, Runnable>> pauses = ThreadLocal.withInitial(HashMap::new);

	private static final ThreadLocal<AtomicInteger> count = ThreadLocal.withInitial(AtomicInteger::new);

	@Override
	public Object invoke(MethodInvocation call) throws Throwable {
		String method = call.getMethod().getName();
		if (method.equals("prepareStatement") || method.equals("commit")) {
			String sql = method.equals("commit") ? "COMMIT" : (String) call.getArguments()[0];
			this.sent.add(sql);
			count.get().incrementAndGet();
			pauses.get()
				.keySet()
				.stream()
				.filter(sql::contains)
				.findFirst()
				.map(pauses.get()::remove)
				.ifPresent(Runnable::run);
		}
		return call.proceed();
	}

	/** Run code before the calling thread's next statement that contains a text. */
	void before(String text, Runnable pause) {
		pauses.get().put(text, pause);
	}

	/** Return how many statements a call sends on its own thread. */
	int count(Runnable call) {
		int before = count.get().get();
		call.run();
		return count.get().get() - before;
	}

	List<String> all() {
		return List.copyOf(this.sent);
	}

	void clear() {
		this.sent.clear();
	}

}
