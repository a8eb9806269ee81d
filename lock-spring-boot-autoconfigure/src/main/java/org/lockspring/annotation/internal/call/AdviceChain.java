package org.lockspring.annotation.internal.call;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.aopalliance.intercept.MethodInterceptor;
import org.lockspring.annotation.internal.method.LockDeclarations;
import org.lockspring.annotation.internal.method.LockedMethod;

import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;

/**
 * The locks among the other advice of one proxy. There is a {@link Position} on both
 * sides of each advisor, and each method uses those of its {@link CallPath}.
 */
public final class AdviceChain implements Position.Chain {

	private final Advised proxy;

	private final LockInterceptor interceptor;

	private final Map<Method, CallPath> paths = new ConcurrentHashMap<>();

	private AdviceChain(Advised proxy, LockInterceptor interceptor) {
		this.proxy = proxy;
		this.interceptor = interceptor;
	}

	/**
	 * Replace the advisor of the locks by the positions.
	 * @param lock the advisor, which precedes the application's advice
	 */
	public static void arrange(Advised proxy, Advisor lock, LockInterceptor interceptor) {
		proxy.replaceAdvisor(lock, new Position(new AdviceChain(proxy, interceptor)));
		complete(proxy);
	}

	/** Put a position behind each advisor that follows the first one and lacks it. */
	public static void complete(Advised proxy) {
		for (int i = 1; i < proxy.getAdvisors().length; i++) {
			Advisor[] advisors = proxy.getAdvisors();
			if (advisors[i - 1] instanceof Position position && !(advisors[i] instanceof Position)
					&& (i + 1 == advisors.length || !(advisors[i + 1] instanceof Position))) {
				proxy.addAdvisor(i + 1, position.sibling());
			}
		}
	}

	@Override
	public MethodInterceptor adviceAt(Position position) {
		return this.interceptor.at(position, this::path);
	}

	@Override
	public boolean uses(Position position, Method method, Class<?> targetClass) {
		return !LockDeclarations.find(method, targetClass).isEmpty()
				&& path(this.interceptor.methods().get(method, targetClass)).uses(position);
	}

	private CallPath path(LockedMethod method) {
		CallPath path = this.paths.get(method.method());
		if (path == null) {
			// Not inside the map's lock, because it may create beans
			path = checkedPath(method);
			this.paths.put(method.method(), path);
		}
		return path;
	}

	@Override
	public void check(LockedMethod method) {
		// Not kept, because the proxy may get further advice before its first call
		checkedPath(method);
	}

	private CallPath checkedPath(LockedMethod method) {
		CallPath path = CallPath.of(method, this.proxy, this.interceptor.beans().beginsTransaction(method));
		CacheOrderCheck.checkPath(method, path, this.interceptor.beans());
		return path;
	}

}
