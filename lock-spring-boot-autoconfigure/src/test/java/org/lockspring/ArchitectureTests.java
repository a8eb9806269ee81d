package org.lockspring;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.Date;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaAnnotation;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaMethod;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.CompositeArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.lockspring.internal.LibraryTimer;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.PropertyResolver;
import org.springframework.scheduling.TaskScheduler;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.codeUnits;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.methods;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMethods;
import static org.assertj.core.api.Assertions.assertThat;

/**
 * The layers, and what else of the structure a machine can hold. A rule about something
 * that does not exist yet passes.
 */
@AnalyzeClasses(packages = "org.lockspring", importOptions = ImportOption.DoNotIncludeTests.class)
class ArchitectureTests {

	private static final String ROOT = "org.lockspring";

	private static final String AUTOCONFIGURE = "autoconfigure";

	private static final String KAFKA = "messaging.internal.kafka";

	private static final String RABBIT = "messaging.internal.rabbit";

	private static final String JMS = "messaging.internal.jms";

	/**
	 * The packages of each optional library and where, beside autoconfigure, they may be
	 * used.
	 */
	private static final Map<List<String>, Set<String>> OPTIONAL_LIBRARIES = Map.ofEntries(
			Map.entry(List.of("org.springframework.data.redis..", "io.lettuce..", "redis.clients.."), Set.of("redis")),
			Map.entry(List.of("org.springframework.data.mongodb..", "com.mongodb..", "org.bson.."), Set.of("mongodb")),
			Map.entry(List.of("org.springframework.r2dbc..", "io.r2dbc.."), Set.of("r2dbc")),
			Map.entry(List.of("org.springframework.jdbc..", "javax.sql.."), Set.of("jdbc")),
			Map.entry(List.of("java.sql.."), Set.of("jdbc", "jpa", "flyway", "sql.internal")),
			Map.entry(List.of("org.flywaydb.."), Set.of("flyway")),
			Map.entry(List.of("org.springframework.transaction.."),
					Set.of("transaction", "jdbc", "jpa", "r2dbc", "mybatis", "mongodb", "messaging")),
			Map.entry(List.of("org.mybatis..", "org.apache.ibatis.."), Set.of("mybatis")),
			Map.entry(List.of("org.springframework.dao.."), Set.of("transaction", "redis", "jdbc", "jpa", "mongodb")),
			Map.entry(List.of("jakarta.persistence..", "org.hibernate..", "org.springframework.orm.."), Set.of("jpa")),
			Map.entry(List.of("org.aspectj..", "org.springframework.security.."), Set.of("annotation")),
			Map.entry(List.of("kotlin..", "kotlinx.."), Set.of("annotation", "kotlin")),
			Map.entry(List.of("reactor..", "org.reactivestreams.."), Set.of("core", "annotation", "r2dbc", "web")),
			Map.entry(List.of("io.etcd..", "io.grpc.."), Set.of("etcd")),
			Map.entry(List.of("org.apache.curator..", "org.apache.zookeeper.."), Set.of("zookeeper")),
			Map.entry(List.of("org.testcontainers..", "org.springframework.test.."), Set.of()),
			Map.entry(List.of("io.micrometer.common..", "io.micrometer.observation.."), Set.of("observation")),
			Map.entry(List.of("io.micrometer.context.."), Set.of("core")),
			Map.entry(List.of("io.micrometer.core.."), Set.of("actuate", "observation")),
			Map.entry(List.of("org.springframework.web..", "org.springframework.http..", "jakarta.servlet.."),
					Set.of("web")),
			Map.entry(List.of("org.springframework.boot.."), Set.of("actuate", "messaging")),
			Map.entry(List.of("org.springframework.integration.."), Set.of("integration")),
			Map.entry(List.of("org.springframework.kafka..", "org.apache.kafka.."), Set.of(KAFKA)),
			Map.entry(List.of("org.springframework.amqp..", "com.rabbitmq.."), Set.of(RABBIT)),
			Map.entry(List.of("org.springframework.jms..", "jakarta.jms..", "org.springframework.messaging.."),
					Set.of(JMS)),
			Map.entry(List.of("org.redisson.."), Set.of("redisson")),
			Map.entry(List.of("net.javacrumbs.."), Set.of("shedlock")));

	/**
	 * Its name is that of the indicator, and a condition makes it step back for a bean of
	 * the application.
	 */
	private static final String HEALTH_INDICATOR = "lockHealthIndicator";

	/**
	 * The methods that log an event: something that has happened to a call, a lease or a
	 * server, and that no declaration could make right.
	 */
	private static final Set<String> EVENTS = Set.of("Alarms#start", "BlockedLocks#add", "CacheRepair#apply",
			"Campaign#awaitDecision", "CronJob#take", "FactoryConnections#accept", "FenceClaim#requireAccepted",
			"FencedR2dbcTransactionManager#abandon", "LeaseLoss#publish", "LeaderElection#failed",
			"LeaderElection#revoke", "LeaseObservers#call", "ListenerGuard#abandon", "ListenerGuard#committed",
			"ListenerGuard#pause", "LockCoordinator#reportHold", "LockCoordinator#reportStop",
			"LockCoordinator#reportWait", "LockMongoAutoConfiguration#distributedLockMongoFenceInitializer",
			"LockProblems#log", "R2dbcStartCheck#reportIfUnusable", "LockTimer#run", "LockedSection#leaveQuietly",
			"LocksEndpoint#release", "LossLog#lost", "LostCounterRepair#recovers", "LostTransactions#close",
			"MissedPeriods#log", "NamedReleases#release", "OutageLog#failed", "OversizedHeader#warn",
			"RedlockNodes#refusal", "RedlockNodes#report", "RunOutcomes#writeNow", "SpareConnection#use",
			"TakenTick#follow", "Takeover#terminate", "TableCleanup#run", "TransactionClaims#notRestored",
			"TransactionFence#acquired", "TransactionFence#fence");

	@ArchTest
	static final ArchTests layout = ArchTests.in(LayoutRules.class);

	/** The other two read the application's values. */
	@ArchTest
	static final ArchRule onlyPrivateMemberOpensMembers = noClasses().that()
		.haveNameNotMatching(".*[.](PrivateMember|StableText|ValueDigest)([$].*)?")
		.should()
		.accessTargetWhere(DescribedPredicate.describe("a member is opened",
				(JavaAccess<?> access) -> access.getName()
					.matches("(set|trySet|make)Accessible|privateLookupIn|forDirectFieldAccess")
						|| access.getTargetOwner().getSimpleName().startsWith("DirectFieldAccess")));

	@ArchTest
	static final ArchRule lookupsOfReactiveCallsTakeNoLock = noClasses().that()
		.resideInAnyPackage(Stream
			.of("annotation.internal", "web.internal.submission", "internal", "backend", "core", "r2dbc", "sql")
			.map((name) -> ROOT + "." + name + "..")
			.toArray(String[]::new))
		.should()
		.dependOnClassesThat()
		.haveSimpleName("SingletonSupplier")
		.because("it can park an event loop: use Memo");

	@ArchTest
	static final ArchRule anOptionalLibraryStaysInItsPackage = CompositeArchRule.of(OPTIONAL_LIBRARIES.entrySet()
		.stream()
		.map((library) -> stays(library.getKey(), library.getValue()))
		.toList());

	/**
	 * Two types may know each other, for example a driver and what it drives. A circle of
	 * three can only be understood as a whole.
	 */
	@ArchTest
	static final ArchRule aPackageHasNoCycleOfThreeTypes = classes().should(beInACycleOfTwoTypesAtMost());

	/** In core and the interceptor, which are loaded without it too. */
	@ArchTest
	static final ArchRule reactorStaysInTypesNamedAfterIt = noClasses().that()
		.resideOutsideOfPackages(ROOT + "." + AUTOCONFIGURE + "..", ROOT + ".r2dbc..")
		.and(isNotNamed("Reactive"))
		.should()
		.dependOnClassesThat()
		.resideInAnyPackage("reactor..", "org.reactivestreams..");

	@ArchTest
	static final ArchRule coroutinesStayInTypesNamedAfterThem = noClasses().that()
		.resideOutsideOfPackage(ROOT + ".kotlin..")
		.and(isNotNamed("Coroutine"))
		.should()
		.dependOnClassesThat()
		.resideInAnyPackage("kotlin..", "kotlinx..");

	@ArchTest
	static final ArchRule everyPackageIsNullMarked = classes().should(beInANullMarkedPackage());

	@ArchTest
	static final ArchRule noPackageIsADrawer = noClasses().should()
		.resideInAnyPackage("..util..", "..common..", "..support..", "..impl..");

	@ArchTest
	static final ArchRule stateKnowsNoWallClock = noClasses().that(needAnExactTime())
		.should()
		.accessTargetWhere(readsTheWallClock())
		.orShould()
		.dependOnClassesThat()
		.areAssignableTo(Clock.class);

	@ArchTest
	static final ArchRule nothingRunsOnTheSharedThreadsOfTheJvm = noClasses().should()
		.accessTargetWhere(DescribedPredicate.describe("a shared timer or pool is used", ArchitectureTests::isShared))
		.because("an application can occupy them: use Timeouts, LibraryTimer or LibraryThreads");

	@ArchTest
	static final ArchRule thereIsOneTimer = noClasses().that()
		.doNotBelongToAnyOf(LibraryTimer.class)
		.should()
		.accessTargetWhere(DescribedPredicate.describe("a timer is created",
				(JavaAccess<?> access) -> access.getName().matches("new.*Scheduled.*")
						|| (access.getName().equals("<init>")
								&& Stream.of(ScheduledExecutorService.class, TaskScheduler.class, java.util.Timer.class)
									.anyMatch(access.getTargetOwner()::isAssignableTo))));

	@ArchTest
	static final ArchRule whatIsPublicNamesOnlyPublicTypes = codeUnits().that()
		.areDeclaredInClassesThat(areReachable())
		.and(arePublicOrProtected())
		.should(nameOnlyPublicTypes());

	@ArchTest
	static final ArchRule autoConfigurationsArePublicAndFinal = classes().that()
		.areAnnotatedWith(AutoConfiguration.class)
		.should()
		.bePublic()
		.andShould()
		.haveModifier(JavaModifier.FINAL)
		.andShould()
		.resideInAPackage(ROOT + "." + AUTOCONFIGURE + "..")
		.allowEmptyShould(true);

	@ArchTest
	static final ArchRule autoConfigurationsHaveNoPublicMethods = methods().that()
		.areDeclaredInClassesThat()
		.areAnnotatedWith(AutoConfiguration.class)
		.should()
		.notBePublic()
		.allowEmptyShould(true);

	@ArchTest
	static final ArchRule autoConfigurationsHaveNoPublicFields = fields().that()
		.areDeclaredInClassesThat()
		.areAnnotatedWith(AutoConfiguration.class)
		.should()
		.notBePublic()
		.allowEmptyShould(true);

	@ArchTest
	static final ArchRule conditionsAreNotPublic = classes().that()
		.areAssignableTo(Condition.class)
		.and()
		.resideOutsideOfPackage("..internal..")
		.should()
		.notBePublic()
		.allowEmptyShould(true);

	@ArchTest
	static final ArchRule classConditionsAreNotOnBeanMethods = methods().that()
		.areAnnotatedWith(Bean.class)
		.should()
		.notBeAnnotatedWith(ConditionalOnClass.class)
		.because("the method's signature is loaded before the condition is asked")
		.allowEmptyShould(true);

	@ArchTest
	static final ArchRule conditionsDoNotCompareRawText = noClasses().should()
		.dependOnClassesThat()
		.belongToAnyOf(ConditionalOnProperty.class, ConditionalOnBooleanProperty.class, ConditionalOnExpression.class,
				Value.class)
		.because("they disagree with the binder about 'yes', '1' and a trailing space");

	/** The name of the application is read as Spring Boot itself reads it. */
	@ArchTest
	static final ArchRule propertiesAreReadByTheBinder = noClasses().should()
		.callMethodWhere(DescribedPredicate.describe("the raw text of a property is read",
				(JavaMethodCall call) -> call.getTargetOwner().isAssignableTo(PropertyResolver.class)
						&& call.getName().endsWith("Property")
						&& !call.getOrigin().getName().equals("distributedLockSettings")));

	@ArchTest
	static final ArchRule beansHaveNamesThatNoApplicationUses = methods().that()
		.areAnnotatedWith(Bean.class)
		.should(condition("be a bean named distributedLock...",
				(method) -> beanName(method).startsWith("distributedLock") || HEALTH_INDICATOR.equals(beanName(method)),
				JavaMethod::getFullName))
		.because("an application that has a bean of the same name would not start");

	@ArchTest
	static final ArchRule beansAreNotProxied = methods().that()
		.areAnnotatedWith(Bean.class)
		.and()
		.haveRawReturnType(JavaClass.Predicates.resideInAPackage(ROOT + ".."))
		.should()
		.haveRawReturnType(JavaClass.Predicates.assignableTo(AopInfrastructureBean.class))
		.because("an aspect of an application may match them, and a final class cannot have a proxy");

	@ArchTest
	static final ArchRule configurationsAreNotProxied = classes().that()
		.areAnnotatedWith(Configuration.class)
		.or()
		.areAnnotatedWith(AutoConfiguration.class)
		.or()
		.areAnnotatedWith(ConfigurationProperties.class)
		.should()
		.beAssignableTo(AopInfrastructureBean.class)
		.because("they are beans too");

	@ArchTest
	static final ArchRule postProcessorBeanMethodsAreStatic = methods().that()
		.areAnnotatedWith(Bean.class)
		.and()
		.haveRawReturnType(JavaClass.Predicates.assignableTo(BeanPostProcessor.class)
			.or(JavaClass.Predicates.assignableTo(BeanFactoryPostProcessor.class)))
		.should()
		.beStatic()
		.because("its configuration would be created too early to be processed itself")
		.allowEmptyShould(true);

	/** A message must stand on its own: the user of a jar has no manual. */
	@ArchTest
	static void messagesNameNoPageOfTheManual(JavaClasses mainCode) throws IOException {
		for (JavaClass type : mainCode) {
			try (InputStream bytes = type.getSource().orElseThrow().getUri().toURL().openStream()) {
				assertThat(new String(bytes.readAllBytes(), StandardCharsets.ISO_8859_1).contains("docs/"))
					.as("%s names a page", type.getName())
					.isFalse();
			}
		}
	}

	@ArchTest
	static void onlyTheReporterWarnsAboutAnythingButEvents(JavaClasses mainCode) {
		assertThat(mainCode.stream()
			.flatMap((type) -> type.getAccessesFromSelf().stream())
			.filter((access) -> access.getTargetOwner().isEquivalentTo(Log.class)
					&& Set.of("warn", "error", "fatal").contains(access.getName()))
			.map((access) -> outermost(access.getOriginOwner()).getSimpleName() + "#" + access.getOrigin().getName())
			.filter((method) -> !method.equals("Reporter#report"))
			.collect(Collectors.toSet()))
			.as("what the application or a server does wrong needs a Risk and the Reporter")
			.containsExactlyInAnyOrderElementsOf(EVENTS);
	}

	@ArchTest
	static final ArchRule thereIsOneLoggingApi = noClasses().should()
		.dependOnClassesThat()
		.resideInAnyPackage("org.slf4j..", "java.util.logging..");

	@ArchTest
	static void testsNameTheServersThatTheyNeed(JavaClasses mainCode) {
		DescribedPredicate<JavaAnnotation<?>> condition = DescribedPredicate.describe("a condition of JUnit",
				(annotation) -> annotation.getRawType().getPackageName().equals("org.junit.jupiter.api.condition")
						&& !annotation.getRawType().isEquivalentTo(EnabledForJreRange.class));
		// Without the classes of the libraries, whose import takes longer than all rules
		// together
		JavaClasses tests = ArchConfiguration.withThreadLocalScope((configuration) -> {
			configuration.setResolveMissingDependenciesFromClassPath(false);
			return new ClassFileImporter().withImportOption(new ImportOption.OnlyIncludeTests()).importPackages(ROOT);
		});
		CompositeArchRule.of(noClasses().should().beAnnotatedWith(condition))
			.and(noMethods().should().beAnnotatedWith(condition))
			.because("subclasses inherit @UsesServer, but not the conditions of JUnit")
			.check(tests);
	}

	private static boolean isShared(JavaAccess<?> access) {
		String name = access.getName();
		String signature = access.getTarget().getFullName();
		if (access.getTargetOwner().isAssignableTo(CompletionStage.class)) {
			return name.matches("orTimeout|completeOnTimeout|delayedExecutor|defaultExecutor")
					|| (name.endsWith("Async") && !signature.endsWith("Executor)"));
		}
		if (access.getTargetOwner().getPackageName().startsWith("reactor.")) {
			// Operators with a duration use the parallel scheduler
			return signature.matches(".*Schedulers.(parallel|single).*")
					|| (signature.contains("java.time.Duration") && !name.startsWith("block"));
		}
		if (name.equals("commonPool")) {
			// That class only asks whether its caller runs there
			return !access.getOriginOwner().getSimpleName().equals("CommonPoolWait");
		}
		return name.matches("parallel|parallelStream|setVirtualThreads");
	}

	private static String beanName(JavaMethod method) {
		Bean bean = method.getAnnotationOfType(Bean.class);
		return Stream.of(bean.name(), bean.value()).flatMap(Stream::of).findFirst().orElse(method.getName());
	}

	private static ArchRule stays(List<String> library, Set<String> homes) {
		String[] allowed = Stream.concat(homes.stream(), Stream.of(AUTOCONFIGURE))
			.map((home) -> ROOT + "." + home + "..")
			.toArray(String[]::new);
		return noClasses().that()
			.resideOutsideOfPackages(allowed)
			.should()
			.dependOnClassesThat()
			.resideInAnyPackage(library.toArray(String[]::new));
	}

	private static DescribedPredicate<JavaClass> isNotNamed(String prefix) {
		return DescribedPredicate.describe("is not named " + prefix + "...",
				(type) -> !type.getName().substring(type.getPackageName().length() + 1).startsWith(prefix));
	}

	private static ArchCondition<JavaClass> beInACycleOfTwoTypesAtMost() {
		return condition("be in a cycle of two types at most", (type) -> cycle(type).size() <= 2,
				(type) -> cycle(type).stream().map(JavaClass::getSimpleName).sorted().toList() + ":");
	}

	/**
	 * Return the types of the same package that a type depends on and that depend on it.
	 */
	private static Set<JavaClass> cycle(JavaClass type) {
		Set<JavaClass> cycle = reachable(outermost(type));
		cycle.removeIf((other) -> !reachable(other).contains(outermost(type)));
		return cycle;
	}

	private static Set<JavaClass> reachable(JavaClass start) {
		Set<JavaClass> found = new HashSet<>();
		Deque<JavaClass> next = new ArrayDeque<>(List.of(start));
		while (!next.isEmpty()) {
			neighbours(next.remove()).filter(found::add).forEach(next::add);
		}
		return found;
	}

	private static Stream<JavaClass> neighbours(JavaClass type) {
		return type.getPackage()
			.getClasses()
			.stream()
			.filter((each) -> outermost(each).equals(type))
			.flatMap((each) -> each.getDirectDependenciesFromSelf().stream())
			.map((dependency) -> outermost(dependency.getTargetClass().getBaseComponentType()))
			.filter((other) -> !other.equals(type) && other.getPackageName().equals(type.getPackageName()));
	}

	private static JavaClass outermost(JavaClass type) {
		return type.getEnclosingClass().map(ArchitectureTests::outermost).orElse(type);
	}

	private static ArchCondition<JavaClass> beInANullMarkedPackage() {
		return condition("be in a null-marked package", (type) -> type.getPackage().isAnnotatedWith(NullMarked.class),
				JavaClass::getName);
	}

	/**
	 * An entry tells people since when a lock is held or blocked, a turn only saves work,
	 * and the date in a key follows the wall clock.
	 */
	private static DescribedPredicate<JavaClass> needAnExactTime() {
		return DescribedPredicate.describe("would be harmed by a wrong time",
				(type) -> !Set
					.of("LockHolder", "Owners", "CleanupTurn", "WitnessRows", "ChangedKeyCheck", "MemoryLockBackend",
							"MemoryRunStore", "Blockage", "PlannedTicks")
					.contains(type.getSimpleName()));
	}

	private static DescribedPredicate<JavaAccess<?>> readsTheWallClock() {
		return DescribedPredicate.describe("the wall clock is read", (access) -> {
			JavaClass owner = access.getTargetOwner();
			String name = access.getTarget().getName();
			return (owner.isEquivalentTo(System.class) && name.equals("currentTimeMillis"))
					|| (owner.getPackageName().startsWith("java.time") && name.equals("now"))
					|| (owner.isEquivalentTo(Date.class) && name.equals("<init>"));
		});
	}

	/** A nested type is as visible as the types around it. */
	private static DescribedPredicate<JavaClass> areReachable() {
		return DescribedPredicate.describe("are reachable from outside", ArchitectureTests::isReachable);
	}

	static boolean isReachable(JavaClass type) {
		return (type.getModifiers().contains(JavaModifier.PUBLIC)
				|| type.getModifiers().contains(JavaModifier.PROTECTED))
				&& type.getEnclosingClass().map(ArchitectureTests::isReachable).orElse(true);
	}

	private static DescribedPredicate<JavaCodeUnit> arePublicOrProtected() {
		return DescribedPredicate.describe("are public or protected",
				(unit) -> unit.getModifiers().contains(JavaModifier.PUBLIC)
						|| unit.getModifiers().contains(JavaModifier.PROTECTED));
	}

	private static ArchCondition<JavaCodeUnit> nameOnlyPublicTypes() {
		return condition("name only public types",
				(unit) -> Stream.concat(unit.getParameterTypes().stream(), Stream.of(unit.getReturnType()))
					.flatMap((type) -> type.getAllInvolvedRawTypes().stream())
					.filter((type) -> type.getPackageName().startsWith(ROOT))
					.allMatch(ArchitectureTests::isReachable),
				JavaCodeUnit::getFullName);
	}

	private static <T> ArchCondition<T> condition(String description, Predicate<T> test, Function<T, String> name) {
		return new ArchCondition<>(description) {

			@Override
			public void check(T item, ConditionEvents events) {
				if (!test.test(item)) {
					events.add(SimpleConditionEvent.violated(item, name.apply(item) + " should " + description));
				}
			}

		};
	}

}
