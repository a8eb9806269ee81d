package org.lockspring.versions;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.internal.PrivateMember;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;

import org.springframework.aop.framework.ReflectiveMethodInvocation;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.retry.annotation.Retryable;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

class PrivateMemberTests {

	@Test
	void librariesOfThisSpringBootHaveAllMembers() {
		// Older versions lack two members. ForwardingErrorHandlerTests and
		// RedisCachingTests cover the newer versions
		assertThat(EnumSet
			.complementOf(EnumSet.of(PrivateMember.KAFKA_CLEAR_PARTITIONS, PrivateMember.ASYNCHRONOUS_CACHE_WRITES)))
			.noneMatch(PrivateMember::isMissing);
	}

	@Test
	@Tag("slow")
	@UsesServer("h2")
	void startupReportsTheFieldsThatSpringHasRenamed(@TempDir Path classes) throws IOException {
		String lazy = LazyConnectionDataSourceProxy.class.getName();
		String transaction = DataSourceTransactionManager.class.getName() + "$DataSourceTransactionObject";
		Map<String, List<String>> fields = Map.of("currentInterceptorIndex",
				List.of(ReflectiveMethodInvocation.class.getName()), "mustRestoreAutoCommit", List.of(transaction),
				"readOnlyDataSource", List.of(lazy, lazy + "$LazyConnectionInvocationHandler"));
		for (Map.Entry<String, List<String>> field : fields.entrySet()) {
			for (String type : field.getValue()) {
				rename(type, field.getKey(), classes);
			}
		}
		try (TestJvm program = TestJvm.start(classes + File.pathSeparator + System.getProperty("java.class.path"),
				Program.class, List.of())) {
			program.awaitOutput("ENDED");
			String startup = program.output().split("STARTED", 2)[0];
			fields.keySet().forEach((field) -> assertThat(startup).contains("no accessible '" + field + "'"));
			assertThat(program.output()).contains("RESULT done", "TRANSACTION OPEN false", "FAILS true",
					"WITHOUT THE FEATURE false");
		}
	}

	/** A name of the same length leaves the class file valid. */
	private static void rename(String type, String field, Path classes) throws IOException {
		String file = type.replace('.', '/') + ".class";
		String original = new ClassPathResource(file).getContentAsString(StandardCharsets.ISO_8859_1);
		Files.createDirectories(classes.resolve(file).getParent());
		Files.writeString(classes.resolve(file), original.replace(field, "x" + field.substring(1)),
				StandardCharsets.ISO_8859_1);
	}

	/** Passes advice on its way to the library's transaction, and reads under a lock. */
	static class Program {

		public static void main(String[] arguments) {
			ApplicationContextRunner application = new ApplicationContextRunner()
				.withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class, DataSourceAutoConfiguration.class,
						DataSourceTransactionManagerAutoConfiguration.class, TransactionAutoConfiguration.class,
						LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
						LockFencingAutoConfiguration.class));
			application.withBean(Job.class).withPropertyValues("lock.on-mistake=warn").run((context) -> {
				LockTemplate locks = context.getBean(LockTemplate.class);
				System.out.println("STARTED");
				System.out.println("RESULT " + context.getBean(Job.class).run());
				DataSourceTransactionManager manager = context.getBean(DataSourceTransactionManager.class);
				manager.setDataSource(new LazyConnectionDataSourceProxy(manager.getDataSource()));
				TransactionTemplate reading = new TransactionTemplate(manager);
				reading.setReadOnly(true);
				locks.execute(LockRequest.of("k").withMode(LockMode.CORRECTNESS),
						(lease) -> reading.execute((status) -> true));
				System.out.println("TRANSACTION OPEN " + TransactionSynchronizationManager.isActualTransactionActive());
			});
			application.withBean(Job.class)
				.run((context) -> System.out.println("FAILS " + (context.getStartupFailure() != null)));
			application
				.run((context) -> System.out.println("WITHOUT THE FEATURE " + (context.getStartupFailure() != null)));
			System.out.println("ENDED");
		}

	}

	@EnableRetry
	static class Job {

		@Retryable
		@DistributedLock(key = "job", mode = LockMode.CORRECTNESS, once = "forever")
		public String run() {
			return "done";
		}

	}

}
