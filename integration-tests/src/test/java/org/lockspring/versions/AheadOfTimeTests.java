package org.lockspring.versions;

import java.io.IOException;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LockActuatorAutoConfiguration;
import org.lockspring.autoconfigure.LockAdapterAutoConfiguration;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.autoconfigure.LockHttpAutoConfiguration;
import org.lockspring.autoconfigure.internal.annotation.TickScheduling;
import org.lockspring.jdbc.internal.FencedBean;

import org.springframework.aot.generate.ClassNameGenerator;
import org.springframework.aot.generate.DefaultGenerationContext;
import org.springframework.aot.generate.GeneratedFiles.Kind;
import org.springframework.aot.generate.InMemoryGeneratedFiles;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.TypeReference;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.aot.ApplicationContextAotGenerator;
import org.springframework.javapoet.ClassName;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

import static org.assertj.core.api.Assertions.assertThat;

/** That processing inspects every member of every bean, also those that nobody calls. */
@Tag("extended")
class AheadOfTimeTests {

	@Test
	void everyBeanCanBeProcessed() {
		InMemoryGeneratedFiles files = new InMemoryGeneratedFiles();
		DefaultGenerationContext generation = new DefaultGenerationContext(
				new ClassNameGenerator(ClassName.get(Application.class)), files);
		try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
			context.register(Application.class);
			new ApplicationContextAotGenerator().processAheadOfTime(context, generation);
		}
		generation.writeGeneratedContent();
		assertThat(files.getGeneratedFiles(Kind.SOURCE).keySet())
			.anyMatch((file) -> file.contains("JdbcLockConfiguration"))
			.anyMatch((file) -> file.contains("HealthConfiguration"));
	}

	@Test
	void replacementOfAFinalDataSourceIsKnownAtBuildTime() {
		RuntimeHints hints = new RuntimeHints();
		try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
			context.register(FinalDataSource.class, Job.class, Application.class);
			context.refreshForAotProcessing(hints);
		}
		assertThat(hints.proxies().jdkProxyHints()).anyMatch((proxy) -> proxy.getProxiedInterfaces()
			.containsAll(TypeReference.listOf(FencedBean.class, DataSource.class, InitializingBean.class)));
	}

	@Test
	void generatedCodeHasTheProcessorThatKnowsTicks() throws IOException {
		InMemoryGeneratedFiles files = new InMemoryGeneratedFiles();
		DefaultGenerationContext generation = new DefaultGenerationContext(
				new ClassNameGenerator(ClassName.get(Application.class)), files);
		try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
			context.register(CronJob.class, Application.class);
			new ApplicationContextAotGenerator().processAheadOfTime(context, generation);
		}
		generation.writeGeneratedContent();
		assertThat(files.getGeneratedFileContent(Kind.SOURCE,
				TickScheduling.class.getName().replace('.', '/') + "__BeanDefinitions.java"))
			.contains("TickScheduling::new");
	}

	@EnableScheduling
	static class CronJob {

		@Scheduled(cron = "@daily")
		@DistributedLock("job")
		public void run() {
		}

	}

	static final class FinalDataSource extends DelegatingDataSource {

	}

	static class Job {

		@DistributedLock(key = "job")
		public void run() {
		}

	}

	@ImportAutoConfiguration({ DataSourceAutoConfiguration.class, LockAutoConfiguration.class,
			LockActuatorAutoConfiguration.class, LockAdapterAutoConfiguration.class,
			LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class,
			LockHttpAutoConfiguration.class })
	static class Application {

	}

}
