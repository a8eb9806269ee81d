package org.lockspring.internal;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.aot.hint.ExecutableMode;
import org.springframework.aot.hint.ReflectionHints;
import org.springframework.aot.hint.TypeReference;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The members of other libraries that this one needs, although they are not public. Any
 * version may drop one, so startup reports those that are missing, except where the code
 * that reads one deals with its absence.
 */
public enum PrivateMember {

	CHAIN_INDEX("org.springframework.aop.framework.ReflectiveMethodInvocation", "currentInterceptorIndex",
			"advice that proceeds twice runs its second attempt outside of the library's transaction"),

	LISTENER_METHOD("org.springframework.context.event.ApplicationListenerMethodAdapter", "getTargetMethod()",
			"the condition of a leadership listener cannot be examined"),

	RESTORES_AUTO_COMMIT("org.springframework.jdbc.datasource.DataSourceTransactionManager$DataSourceTransactionObject",
			"mustRestoreAutoCommit",
			"the writes of an after-commit callback are committed even if the pool would roll them back"),

	READ_ONLY_DATA_SOURCE("org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy", "readOnlyDataSource",
			"reads under a lock cannot be moved from a replica to the primary database"),

	ROUTED_DATA_SOURCE("org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource",
			"determineTargetDataSource()", "locks fail on a routing DataSource"),

	DYNAMIC_DATA_SOURCE("com.baomidou.dynamic.datasource.ds.AbstractRoutingDataSource", "determineDataSource()",
			"locks fail on a dynamic DataSource"),

	P6SPY_TARGET("com.p6spy.engine.spy.P6DataSource", "realDataSource"),

	PROXY_DATA_SOURCE_TARGET("net.ttddyy.dsproxy.support.ProxyDataSource", "dataSource"),

	/** Public, but the library is no dependency. */
	JDBC_PROXY_TARGET("net.ttddyy.dsproxy.proxy.ProxyJdbcObject", "getTarget()"),

	SQL_RESTRICTION("org.hibernate.persister.entity.AbstractEntityPersister", "sqlWhereStringTemplate",
			"an entity that its @SQLRestriction hides counts as deleted"),

	LOADER_QUERY("org.hibernate.loader.ast.internal.SingleIdEntityLoaderProvidedQueryImpl", "namedQueryMemento",
			"an entity with a custom loader may not be compared with its row"),

	KAFKA_RECORD_INTERCEPTOR("org.springframework.kafka.listener.AbstractMessageListenerContainer",
			"getRecordInterceptor()", "a Kafka listener drops a record whose lock is busy"),

	KAFKA_BATCH_INTERCEPTOR("org.springframework.kafka.listener.AbstractMessageListenerContainer",
			"getBatchInterceptor()", "a Kafka listener drops a batch whose lock is busy"),

	/** Public, but only Spring Kafka 4.2 and later have and call it. */
	KAFKA_CLEAR_PARTITIONS("org.springframework.kafka.listener.CommonErrorHandler", "clearThreadStateFor()"),

	KAFKA_INTERCEPTS_FIRST("org.springframework.kafka.listener.AbstractMessageListenerContainer",
			"isInterceptBeforeTx()", "a duplicate fails the whole batch of a Kafka transaction"),

	RABBIT_ADVICE("org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer", "getAdviceChain()",
			"a RabbitMQ listener requeues a message whose lock is busy without a pause"),

	/** Spring AMQP has a getter only since a later release of 3.2. */
	RABBIT_ERROR_HANDLER("org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer", "errorHandler",
			"a RabbitMQ listener leaves a busy lock and a duplicate to its error handler"),

	JMS_METHOD("org.springframework.jms.listener.adapter.MessagingMessageListenerAdapter", "getHandlerMethod()",
			"a JMS message whose lock is busy uses up the broker's delivery attempts"),

	REDISSON_COMMANDS("org.redisson.RedissonObject", "commandExecutor", "the locks in lock.redisson.names fail"),

	/** Unlike the factory's own provider, this one has no pool. */
	LETTUCE_CONNECTIONS("org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory",
			"doCreateConnectionProvider()"),

	/** The factory's getters would open a connection that does not exist yet. */
	LETTUCE_BLOCKING("org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory", "connection",
			"after an outage, the locks follow a reset of the Redis connection only with a delay",
			"io.lettuce.core.RedisClient"),

	LETTUCE_REACTIVE("org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory",
			"reactiveConnection"),

	LETTUCE_LOCK("org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory", "lock"),

	LETTUCE_HELD("org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory$SharedConnection",
			"connection", "after an outage, the locks follow a reset of the Redis connection only with a delay",
			"io.lettuce.core.RedisClient"),

	LETTUCE_PROVIDER("org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory$SharedConnection",
			"connectionProvider"),

	ASYNCHRONOUS_CACHE_WRITES("org.springframework.data.redis.cache.DefaultRedisCacheWriter", "writeAsynchronously()"),

	EXECUTOR_WAITS("org.springframework.scheduling.concurrent.ExecutorConfigurationSupport",
			"waitForTasksToCompleteOnShutdown"),

	EXECUTOR_PERIOD("org.springframework.scheduling.concurrent.ExecutorConfigurationSupport", "awaitTerminationMillis"),

	EXECUTOR_POOL("org.springframework.scheduling.concurrent.ExecutorConfigurationSupport", "executor"),

	EXECUTOR_TIMEOUT("org.springframework.core.task.SimpleAsyncTaskExecutor", "taskTerminationTimeout"),

	EXECUTOR_THREADS("org.springframework.core.task.SimpleAsyncTaskExecutor", "activeThreads"),

	ETCD_CONNECTIONS("io.etcd.jetcd.impl.ClientImpl", "connectionManager"),

	ETCD_CHANNEL("io.etcd.jetcd.impl.ClientConnectionManager", "managedChannel"),

	RABBIT_EXCEPTION_STRATEGY(movedClass("org.springframework.amqp.listener.ConditionalRejectingErrorHandler",
			"org.springframework.amqp.rabbit.listener.ConditionalRejectingErrorHandler"), "exceptionStrategy"),

	MONGO_RESOURCE("org.springframework.data.mongodb.MongoTransactionManager$MongoTransactionObject", "resourceHolder"),

	MONGO_SESSION("org.springframework.data.mongodb.MongoResourceHolder", "session");

	private final String owner;

	private final String member;

	private final String consequence;

	/** A class without which the application cannot use the owner. */
	private final String prerequisite;

	/** Empty if the library is absent or lacks the member. */
	@SuppressWarnings("ImmutableEnumChecker") // nothing changes it after this constructor
	private final Optional<AccessibleObject> resolved;

	/** For a member whose absence startup does not report. */
	PrivateMember(String owner, String member) {
		this(owner, member, "");
	}

	PrivateMember(String owner, String member, String consequence) {
		this(owner, member, consequence, topLevel(owner));
	}

	PrivateMember(String owner, String member, String consequence, String prerequisite) {
		this.prerequisite = prerequisite;
		this.owner = owner;
		this.member = member;
		this.consequence = consequence;
		this.resolved = resolve(owner, member);
	}

	private static String movedClass(String name, String formerName) {
		return ClassUtils.isPresent(name, PrivateMember.class.getClassLoader()) ? name : formerName;
	}

	private static Optional<AccessibleObject> resolve(String owner, String member) {
		try {
			Class<?> type = ClassUtils.forName(owner, PrivateMember.class.getClassLoader());
			AccessibleObject found = member.endsWith("()") ? findMethod(type, member.replace("()", ""))
					: type.getDeclaredField(member);
			return Optional.of(found).filter(AccessibleObject::trySetAccessible);
		}
		catch (ReflectiveOperationException | LinkageError ex) {
			return Optional.empty();
		}
	}

	private static Method findMethod(Class<?> type, String name) throws NoSuchMethodException {
		return Stream.of(type.getDeclaredMethods())
			.filter((method) -> method.getName().equals(name))
			.min(Comparator.comparingInt(Method::getParameterCount))
			.orElseThrow(NoSuchMethodException::new);
	}

	/** Return the members that a library on the class path lacks. */
	public static Stream<PrivateMember> missing() {
		return Stream.of(values())
			.filter((each) -> each.isMissing() && !each.consequence.isEmpty()
					&& Stream.of(each.type(), each.prerequisite)
						.allMatch((type) -> ClassUtils.isPresent(type, PrivateMember.class.getClassLoader())));
	}

	/** Return the top-level class, because a nested one is private too. */
	public String type() {
		return topLevel(this.owner);
	}

	private static String topLevel(String type) {
		return type.replaceAll("[$].*", "");
	}

	public String member() {
		return this.member;
	}

	public String consequence() {
		return this.consequence;
	}

	/** Register all members for a native image. */
	public static void registerHints(ReflectionHints hints, @Nullable ClassLoader classLoader) {
		for (PrivateMember each : values()) {
			hints.registerTypeIfPresent(classLoader, each.owner, (type) -> {
				if (each.resolved.orElse(null) instanceof Method method) {
					type.withMethod(method.getName(), TypeReference.listOf(method.getParameterTypes()),
							ExecutableMode.INVOKE);
				}
				else if (!each.isMissing()) {
					type.withField(each.member);
				}
			});
		}
	}

	/**
	 * Replace the values that match in all fields of an object. This is for the contents
	 * of Hibernate's collections, whose field differs with each class.
	 * @return the former values
	 */
	public static List<@Nullable Object> replace(Object target, Predicate<@Nullable Object> matches,
			Object replacement) {
		List<Field> fields = new ArrayList<>();
		ReflectionUtils.doWithFields(target.getClass(), fields::add,
				(field) -> field.trySetAccessible() && matches.test(ReflectionUtils.getField(field, target)));
		List<@Nullable Object> former = new ArrayList<>();
		for (Field field : fields) {
			former.add(ReflectionUtils.getField(field, target));
			ReflectionUtils.setField(field, target, replacement);
		}
		return former;
	}

	public boolean isMissing() {
		return this.resolved.isEmpty();
	}

	/**
	 * Read the field, or call the method.
	 * @return empty for {@code null}, a missing member, or a target of another class
	 */
	public Optional<Object> get(Object target, Object... arguments) {
		return this.resolved.map((found) -> (found instanceof Field field)
				? (field.getDeclaringClass().isInstance(target) ? ReflectionUtils.getField(field, target) : null)
				: ReflectionUtils.invokeMethod((Method) found, target, arguments));
	}

	/** Write the field, unless it is missing. */
	public void set(Object target, Object value) {
		this.resolved.ifPresent((found) -> ReflectionUtils.setField((Field) found, target, value));
	}

}
