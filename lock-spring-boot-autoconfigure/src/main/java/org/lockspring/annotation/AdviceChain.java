package org.lockspring.annotation;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.aopalliance.intercept.MethodInvocation;
import org.lockspring.annotation.Position.Kind;

import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;

/**
 * The locks among the other advice of one proxy. Its methods have different advice, so it
 * gets every {@link Position} that one of them could need, and each method uses those of
 * its {@link CallPath}.
 */
final class AdviceChain implements Position.Selection {

	private final Advised proxy;

	private final LockedMethods methods;

	private final Map<Method, CallPath> paths = new ConcurrentHashMap<>();

	private AdviceChain(Advised proxy, LockedMethods methods) {
		this.proxy = proxy;
		this.methods = methods;
	}

	/**
	 * Replace the advisor of the locks by the positions.
	 * @param lock the advisor, which precedes the application's advice
	 */
	static void arrange(Advised proxy, Advisor lock, LockInterceptor interceptor) {
		AdviceChain chain = new AdviceChain(proxy, interceptor.methods());
		LockInterceptor placed = interceptor.on(chain::path);
		int first = proxy.indexOf(lock);
		proxy.removeAdvisor(first);
		Advisor[] advisors = proxy.getAdvisors();
		proxy.addAdvisor(chain.inner(Kind.METHOD));
		for (int i = advisors.length - 1; i >= first; i--) {
			if (LockAdvisors.isTransactional(advisors[i].getAdvice())) {
				proxy.addAdvisor(i, chain.inner(Kind.TRANSACTION));
			}
			else if (LockAdvisors.isAuthorizing(advisors[i].getAdvice())
					|| LockAdvisors.isRecordingDelivery(advisors[i].getAdvice())) {
				proxy.addAdvisor(i + 1, new Position(Kind.LOCK, placed, chain));
			}
		}
		proxy.addAdvisor(first, new Position(Kind.LOCK, placed, chain));
		proxy.addAdvisor(first, new Position(Kind.SUBSCRIPTION, chain::startOver, chain));
	}

	/** Move the last position behind the advice that was added since. */
	static void complete(Advised proxy) {
		Advisor[] advisors = proxy.getAdvisors();
		for (int i = 0; i < advisors.length - 1; i++) {
			if (advisors[i] instanceof Position position && position.kind() == Kind.METHOD) {
				proxy.removeAdvisor(i);
				proxy.addAdvisor(position);
				return;
			}
		}
	}

	private Position inner(Kind kind) {
		return new Position(kind, (invocation) -> LockedCall.reach(kind, invocation), this);
	}

	private Object startOver(MethodInvocation invocation) {
		LockedMethod method = this.methods.of(invocation);
		var unused = MethodStart.of(invocation, path(method));
		return ReactiveLocking.startOver(method, invocation);
	}

	private CallPath path(LockedMethod method) {
		CallPath known = this.paths.get(method.method());
		return (known != null) ? known
				: this.paths.computeIfAbsent(method.method(), (absent) -> CallPath.of(method, this.proxy));
	}

	@Override
	public boolean uses(Position position, Method method, Class<?> targetClass) {
		return !LockDeclarations.find(method, targetClass).isEmpty()
				&& path(this.methods.get(method, targetClass)).uses(position);
	}

}
