package org.lockspring.leader;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.internal.PrivateMember;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.event.ApplicationEventMulticaster;
import org.springframework.context.event.ApplicationListenerMethodAdapter;
import org.springframework.context.event.EventListener;
import org.springframework.context.event.GenericApplicationListener;
import org.springframework.context.event.GenericApplicationListenerAdapter;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.OrderUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * A listener of the application that asks for the events of elections, and not for all
 * events. It takes the place of that listener in the multicaster, which would otherwise
 * call the next listener only when this one has returned.
 */
final class LeaderListener implements GenericApplicationListener {

	private static final ResolvableType GRANTED = payload(LeadershipGrantedEvent.class);

	private static final ResolvableType REVOKED = payload(LeadershipRevokedEvent.class);

	private static final ResolvableType UNRELATED = payload(Void.class);

	/**
	 * Matches a condition that depends on more than the name: beans, classes, the token.
	 */
	private static final Pattern CHANGING = Pattern.compile("@|\\bT\\s*\\(|\\bnew\\b|[fF]encingToken");

	private final AbstractApplicationContext context;

	private final ApplicationListener<?> target;

	private final GenericApplicationListener adapter;

	private final @Nullable String beanName;

	private final ResolvableType declared;

	private LeaderListener(AbstractApplicationContext context, ApplicationListener<?> target,
			@Nullable String beanName) {
		this.context = context;
		this.target = target;
		this.adapter = (target instanceof GenericApplicationListener generic) ? generic
				: new GenericApplicationListenerAdapter(target);
		this.beanName = beanName;
		this.declared = (beanName != null) ? declaredEvent(context.getBeanFactory(), beanName) : ResolvableType.NONE;
	}

	/** Return the listeners of a context. Creates those that are lazy beans. */
	static List<LeaderListener> in(AbstractApplicationContext context) {
		ConfigurableListableBeanFactory beans = context.getBeanFactory();
		IdentityHashMap<Object, String> names = new IdentityHashMap<>();
		for (String name : beans.getBeanNamesForType(ApplicationListener.class, false, false)) {
			ResolvableType event = declaredEvent(beans, name);
			if (beans.containsSingleton(name) || (!event.isAssignableFrom(UNRELATED)
					&& (event.isAssignableFrom(GRANTED) || event.isAssignableFrom(REVOKED)))) {
				names.put(beans.getBean(name), name);
			}
		}
		return new ArrayList<>(context.getApplicationListeners()).stream()
			.map((listener) -> (listener instanceof LeaderListener known) ? known
					: new LeaderListener(context, listener, names.get(listener)))
			.filter((listener) -> !listener.supportsEventType(UNRELATED)
					&& (listener.supportsEventType(GRANTED) || listener.supportsEventType(REVOKED)))
			.toList();
	}

	/** Only its bean definition tells which events a lambda expects. */
	private static ResolvableType declaredEvent(ConfigurableListableBeanFactory beans, String name) {
		return !beans.containsBeanDefinition(name) ? ResolvableType.NONE
				: beans.getMergedBeanDefinition(name).getResolvableType().as(ApplicationListener.class).getGeneric();
	}

	private static ResolvableType payload(Class<?> type) {
		return ResolvableType.forClassWithGenerics(PayloadApplicationEvent.class, type);
	}

	/**
	 * Take the place of the listener. Special kinds of listener methods stay, such as
	 * transactional ones, because a multicaster may look for their class.
	 */
	void install() {
		if (supportsEventType(GRANTED) && (!(this.target instanceof ApplicationListenerMethodAdapter)
				|| this.target.getClass() == ApplicationListenerMethodAdapter.class)) {
			this.context.removeApplicationListener(this.target);
			if (this.beanName != null) {
				multicaster().removeApplicationListenerBean(this.beanName);
			}
			this.context.addApplicationListener(this);
		}
	}

	private ApplicationEventMulticaster multicaster() {
		return this.context.getBean(AbstractApplicationContext.APPLICATION_EVENT_MULTICASTER_BEAN_NAME,
				ApplicationEventMulticaster.class);
	}

	/** Return {@code false} if the listener certainly ignores an election. */
	boolean mayListenTo(String election) {
		if (!(this.target instanceof ApplicationListenerMethodAdapter method) || CHANGING.matcher(condition()).find()) {
			return true;
		}
		try {
			return Stream.of(new LeadershipGrantedEvent(election, null), new LeadershipRevokedEvent(election, null))
				.map((payload) -> new PayloadApplicationEvent<>(this.context, payload))
				.anyMatch((event) -> supportsEventType(payload(event.getPayload().getClass()))
						&& method.shouldHandle(event));
		}
		catch (RuntimeException ex) {
			// The real event will reveal it
			return true;
		}
	}

	/** Return the condition of a listener method; empty if there is none. */
	String condition() {
		return targetMethod().map((method) -> AnnotatedElementUtils.findMergedAnnotation(method, EventListener.class))
			.map(EventListener::condition)
			.orElse("");
	}

	/** The getter is protected before Spring Framework 7. */
	private Optional<Method> targetMethod() {
		return (this.target instanceof ApplicationListenerMethodAdapter)
				? PrivateMember.LISTENER_METHOD.get(this.target).map(Method.class::cast) : Optional.empty();
	}

	@Override
	public void onApplicationEvent(ApplicationEvent event) {
		if (event instanceof Failure failure) {
			if (equals(failure.getSource())) {
				ReflectionUtils.rethrowRuntimeException(failure.exception);
			}
			return;
		}
		Announcement announcement = (event instanceof PayloadApplicationEvent<?> wrapper
				&& wrapper.getPayload() instanceof LeadershipGrantedEvent granted)
						? LeaderElection.announcementOf(granted) : null;
		if (announcement != null) {
			announcement.deliver(() -> this.adapter.onApplicationEvent(event),
					(ex) -> multicaster().multicastEvent(new Failure(this, ex)));
		}
		else {
			this.adapter.onApplicationEvent(event);
		}
	}

	@Override
	public boolean supportsEventType(ResolvableType type) {
		return type.toClass() == Failure.class || (this.adapter.supportsEventType(type)
				&& (this.declared.resolve() == null || this.declared.isAssignableFrom(type)));
	}

	@Override
	public boolean supportsSourceType(@Nullable Class<?> type) {
		return type == LeaderListener.class || this.adapter.supportsSourceType(type);
	}

	@Override
	public boolean supportsAsyncExecution() {
		return this.target.supportsAsyncExecution();
	}

	@Override
	public int getOrder() {
		return (this.target instanceof Ordered ordered) ? ordered.getOrder()
				: OrderUtils.getOrder(ClassUtils.getUserClass(this.target), LOWEST_PRECEDENCE);
	}

	@Override
	public String getListenerId() {
		return this.adapter.getListenerId();
	}

	@Override
	public String toString() {
		Method method = targetMethod().orElse(null);
		if (method != null) {
			return ClassUtils.getShortName(method.getDeclaringClass()) + "#" + method.getName();
		}
		return (this.beanName != null) ? "Bean '" + this.beanName + "'" : this.target.getClass().getName();
	}

	/**
	 * Takes an exception from the thread of a listener back into the multicaster, whose
	 * error handler decides whether the election learns of it.
	 */
	@SuppressWarnings("serial")
	private static final class Failure extends ApplicationEvent {

		private final Throwable exception;

		Failure(LeaderListener source, Throwable exception) {
			super(source);
			this.exception = exception;
		}

	}

}
