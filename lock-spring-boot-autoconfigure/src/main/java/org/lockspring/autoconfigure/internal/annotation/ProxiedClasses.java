package org.lockspring.autoconfigure.internal.annotation;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.stream.Stream;

import org.lockspring.annotation.internal.method.LockDeclarations;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.annotation.internal.method.LockedMethods;
import org.lockspring.internal.report.Mistakes;
import org.lockspring.internal.report.Reporter;

import org.springframework.aop.SpringProxy;
import org.springframework.core.MethodIntrospector;
import org.springframework.util.ReflectionUtils;

/**
 * Refuses classes in which a locked method can run without passing the proxy. Those that
 * are known at startup are checked then, and others, such as the jobs of Quartz, when
 * they are first proxied. Thread-safe.
 */
final class ProxiedClasses {

	private final LockedMethods methods;

	private final Reporter reporter;

	private final Set<Proxied> waiting = new CopyOnWriteArraySet<>();

	private final Set<Proxied> accepted = ConcurrentHashMap.newKeySet();

	private volatile boolean started;

	ProxiedClasses(LockedMethods methods, Reporter reporter) {
		this.methods = methods;
		this.reporter = reporter;
	}

	/**
	 * Check the class of a new proxy. During startup, that waits for the beans that the
	 * annotations need.
	 * @param subclassed whether the proxy is a subclass
	 * @param defined whether the object has a bean definition
	 */
	void add(Class<?> type, boolean subclassed, boolean defined) {
		Proxied proxied = new Proxied(type, subclassed, defined);
		if (!this.started) {
			this.waiting.add(proxied);
		}
		// The start may have missed it
		if (this.started) {
			check(proxied);
		}
	}

	/**
	 * Check the classes that are known at startup.
	 * @param defined those of all bean definitions with locks, even without a proxy yet
	 */
	void start(Stream<Class<?>> defined, Mistakes mistakes) {
		this.started = true;
		mistakes.checkEach(this.waiting, this::check);
		defined.filter((type) -> this.waiting.stream().noneMatch((proxied) -> proxied.type() == type))
			.forEach((type) -> mistakes.check(() -> check(new Proxied(type, true, true))));
	}

	private void check(Proxied proxied) {
		if (this.accepted.contains(proxied)) {
			return;
		}
		Class<?> type = proxied.type();
		Mistakes mistakes = new Mistakes();
		List<LockedMethod> locked = lockedMethods(type, mistakes);
		// A method whose lock is unknown would seem to call the others without one
		boolean known = mistakes.isEmpty();
		mistakes.checkEach(locked, ProxiedClasses::checkModifiers);
		// Spring's own implementations of interfaces run default methods on the proxy
		if (known && !locked.isEmpty() && !type.isInterface() && !SpringProxy.class.isAssignableFrom(type)) {
			mistakes.checkEach(new SelfInvocationCheck(locked, proxied.subclassed(), proxied.defined()).find(),
					this.reporter::report);
		}
		mistakes.finish();
		this.accepted.add(proxied);
	}

	/** Return the locked methods whose annotations can work, and note the others. */
	List<LockedMethod> lockedMethods(Class<?> type, Mistakes mistakes) {
		if (!LockDeclarations.mayContain(type)) {
			return List.of();
		}
		List<LockedMethod> prepared = new ArrayList<>();
		mistakes.checkEach(MethodIntrospector.selectMethods(type, (ReflectionUtils.MethodFilter) (method) -> true),
				(method) -> prepared.add(this.methods.get(method, type)));
		return prepared.stream().filter(LockedMethod::isLocked).toList();
	}

	static void checkModifiers(LockedMethod method) {
		String modifiers = Modifier.toString(method.method().getModifiers());
		for (String modifier : List.of("static", "private", "final")) {
			if (modifiers.contains(modifier)) {
				// The superclass may be that of a library
				boolean inherited = !LockDeclarations.mayContain(method.method().getDeclaringClass());
				throw method.refuse("the method is " + modifier + ", so a proxy cannot lock it",
						(inherited ? "Move the annotation from the class to the methods that do the work, remove '"
								: "Remove '") + modifier
								+ "', or set lock.annotation.mode=aspectj and weave the class");
			}
		}
	}

	private record Proxied(Class<?> type, boolean subclassed, boolean defined) {

	}

}
