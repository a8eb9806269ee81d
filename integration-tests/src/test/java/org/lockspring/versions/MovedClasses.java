package org.lockspring.versions;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassVisitor;
import net.bytebuddy.jar.asm.ClassWriter;
import net.bytebuddy.jar.asm.MethodVisitor;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.jar.asm.Type;
import net.bytebuddy.jar.asm.commons.ClassRemapper;
import net.bytebuddy.jar.asm.commons.SimpleRemapper;

import org.springframework.util.ClassUtils;

/**
 * Prepares the compiled tests for Spring Boot 3, by giving the classes that Spring Boot 4
 * has moved their former names. The library itself is tested unchanged.
 */
final class MovedClasses {

	/** The name in Spring Boot 4, and that in Spring Boot 3. */
	private static final String MOVES = """
			data.jpa.test.autoconfigure.DataJpaTest test.autoconfigure.orm.jpa.DataJpaTest
			data.redis.autoconfigure.DataRedisAutoConfiguration autoconfigure.data.redis.RedisAutoConfiguration
			data.redis.autoconfigure.LettuceClientOptionsBuilderCustomizer autoconfigure.data.redis.LettuceClientOptionsBuilderCustomizer
			health.contributor.Health actuate.health.Health
			health.contributor.Health$Builder actuate.health.Health$Builder
			health.contributor.HealthIndicator actuate.health.HealthIndicator
			health.contributor.Status actuate.health.Status
			hibernate.autoconfigure.HibernateJpaAutoConfiguration autoconfigure.orm.jpa.HibernateJpaAutoConfiguration
			hibernate.autoconfigure.HibernatePropertiesCustomizer autoconfigure.orm.jpa.HibernatePropertiesCustomizer
			http.client.autoconfigure.HttpClientAutoConfiguration autoconfigure.http.client.HttpClientAutoConfiguration
			http.client.autoconfigure.imperative.ImperativeHttpClientAutoConfiguration autoconfigure.http.client.HttpClientAutoConfiguration
			http.codec.autoconfigure.CodecsAutoConfiguration autoconfigure.http.codec.CodecsAutoConfiguration
			http.converter.autoconfigure.HttpMessageConvertersAutoConfiguration autoconfigure.http.HttpMessageConvertersAutoConfiguration
			jackson.autoconfigure.JacksonAutoConfiguration autoconfigure.jackson.JacksonAutoConfiguration
			jdbc.autoconfigure.DataSourceAutoConfiguration autoconfigure.jdbc.DataSourceAutoConfiguration
			jdbc.autoconfigure.DataSourceInitializationAutoConfiguration autoconfigure.sql.init.SqlInitializationAutoConfiguration
			jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration autoconfigure.jdbc.DataSourceTransactionManagerAutoConfiguration
			jdbc.autoconfigure.JdbcTemplateAutoConfiguration autoconfigure.jdbc.JdbcTemplateAutoConfiguration
			micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration actuate.autoconfigure.metrics.CompositeMeterRegistryAutoConfiguration
			micrometer.metrics.autoconfigure.MetricsAutoConfiguration actuate.autoconfigure.metrics.MetricsAutoConfiguration
			micrometer.metrics.autoconfigure.export.simple.SimpleMetricsExportAutoConfiguration actuate.autoconfigure.metrics.export.simple.SimpleMetricsExportAutoConfiguration
			micrometer.observation.autoconfigure.ObservationAutoConfiguration actuate.autoconfigure.observation.ObservationAutoConfiguration
			persistence.autoconfigure.EntityScan autoconfigure.domain.EntityScan
			reactor.autoconfigure.ReactorAutoConfiguration autoconfigure.reactor.ReactorAutoConfiguration
			reactor.netty.NettyReactiveWebServerFactory web.embedded.netty.NettyReactiveWebServerFactory
			reactor.netty.autoconfigure.NettyReactiveWebServerAutoConfiguration autoconfigure.web.reactive.ReactiveWebServerFactoryAutoConfiguration
			restclient.RestTemplateBuilder web.client.RestTemplateBuilder
			restclient.autoconfigure.RestClientAutoConfiguration autoconfigure.web.client.RestClientAutoConfiguration
			restclient.autoconfigure.RestClientSsl autoconfigure.web.client.RestClientSsl
			servlet.autoconfigure.MultipartAutoConfiguration autoconfigure.web.servlet.MultipartAutoConfiguration
			tomcat.TomcatContextCustomizer web.embedded.tomcat.TomcatContextCustomizer
			tomcat.autoconfigure.servlet.TomcatServletWebServerAutoConfiguration autoconfigure.web.servlet.ServletWebServerFactoryAutoConfiguration
			transaction.autoconfigure.TransactionAutoConfiguration autoconfigure.transaction.TransactionAutoConfiguration
			transaction.autoconfigure.TransactionManagerCustomizationAutoConfiguration autoconfigure.transaction.TransactionManagerCustomizationAutoConfiguration
			webclient.autoconfigure.WebClientSsl autoconfigure.web.reactive.function.client.WebClientSsl
			webflux.autoconfigure.HttpHandlerAutoConfiguration autoconfigure.web.reactive.HttpHandlerAutoConfiguration
			webflux.autoconfigure.WebFluxAutoConfiguration autoconfigure.web.reactive.WebFluxAutoConfiguration
			webflux.autoconfigure.error.ErrorWebFluxAutoConfiguration autoconfigure.web.reactive.error.ErrorWebFluxAutoConfiguration
			webflux.error.ErrorWebExceptionHandler web.reactive.error.ErrorWebExceptionHandler
			webmvc.autoconfigure.DispatcherServletAutoConfiguration autoconfigure.web.servlet.DispatcherServletAutoConfiguration
			webmvc.autoconfigure.WebMvcAutoConfiguration autoconfigure.web.servlet.WebMvcAutoConfiguration
			webmvc.test.autoconfigure.AutoConfigureMockMvc test.autoconfigure.web.servlet.AutoConfigureMockMvc
			webmvc.test.autoconfigure.WebMvcTest test.autoconfigure.web.servlet.WebMvcTest
			""";

	/** What applications on Spring Boot 3 use instead. */
	private static final Map<String, String> COUNTERPARTS = Map.of("org/lockspring/LockRetryPredicate",
			"org/lockspring/RetryableLockFailures", "org/lockspring/actuate/LockHealthIndicator",
			"org/springframework/boot/actuate/health/AbstractHealthIndicator",
			"org/lockspring/integration/IntegrationLockRegistry", "org/lockspring/boot3/IntegrationLockRegistry",
			"org/springframework/integration/support/locks/DistributedLock", "java/util/concurrent/locks/Lock",
			"org/testcontainers/postgresql/PostgreSQLContainer", "org/testcontainers/containers/PostgreSQLContainer");

	private MovedClasses() {
	}

	/** Rewrite the class files in the folder that the argument names. */
	public static void main(String[] args) throws IOException {
		Map<String, String> names = new HashMap<>(COUNTERPARTS);
		for (String move : MOVES.lines().toList()) {
			List<String> pair = Stream.of(move.split(" ", 2))
				.map((name) -> "org/springframework/boot/" + name.replace('.', '/'))
				.toList();
			names.put(pair.get(0), pair.get(1));
		}
		try (Stream<Path> files = Files.walk(Path.of(args[0]))) {
			for (Path file : files.filter((each) -> each.toString().endsWith(".class")).toList()) {
				ClassWriter writer = new ClassWriter(0);
				new ClassReader(Files.readAllBytes(file))
					.accept(new ClassRemapper(new Relinking(writer), renaming(names)), 0);
				Files.write(file, writer.toByteArray());
			}
		}
	}

	@SuppressWarnings("deprecation") // the Byte Buddy of Spring Boot 3 has no other
										// constructor
	private static SimpleRemapper renaming(Map<String, String> names) {
		return new SimpleRemapper(names) {

			// In Spring Integration 6, the registry has no type parameter
			@Override
			public String mapSignature(String signature, boolean ofType) {
				return (signature != null)
						? super.mapSignature(signature.replace("/LockRegistry<*>", "/LockRegistry"), ofType) : null;
			}

		};
	}

	/** Adapts the calls that a compiler would have bound to another descriptor. */
	private static final class Relinking extends ClassVisitor {

		private static final Pattern CHANGED = Pattern.compile(
				"org/springframework/(mock/env/MockEnvironment|test/web/reactive/.*Assertions)|net/javacrumbs/.*Builder");

		Relinking(ClassVisitor next) {
			super(Opcodes.ASM9, next);
		}

		@Override
		public MethodVisitor visitMethod(int access, String name, String descriptor, String signature,
				String[] exceptions) {
			return new MethodVisitor(Opcodes.ASM9, super.visitMethod(access, name, descriptor, signature, exceptions)) {

				@Override
				public void visitMethodInsn(int opcode, String owner, String name, String descriptor,
						boolean isInterface) {
					super.visitMethodInsn(opcode, owner, name,
							CHANGED.matcher(owner).matches() ? closest(owner, name, descriptor) : descriptor,
							isInterface);
				}

			};
		}

		/** Prefer the same descriptor, then the same parameters, then as many. */
		private static String closest(String owner, String name, String wanted) {
			String parameters = wanted.substring(0, wanted.indexOf(')') + 1);
			return Stream.of(ClassUtils.resolveClassName(owner.replace('/', '.'), null).getMethods())
				.filter((method) -> method.getName().equals(name)
						&& method.getParameterCount() == Type.getArgumentTypes(wanted).length)
				.map(Type::getMethodDescriptor)
				.max(Comparator.<String, Boolean>comparing(wanted::equals)
					.thenComparing((each) -> each.startsWith(parameters)))
				.orElse(wanted);
		}

	}

}
