package org.lockspring.composition;

import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.RequiresFencingToken;
import org.lockspring.autoconfigure.LockHttpAutoConfiguration;
import org.lockspring.core.SenderLocks;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;

import static org.assertj.core.api.Assertions.assertThat;

/** What the start of an application reports, and what it must not. */
@Tag("slow")
@UsesServer("h2")
@ExtendWith(OutputCaptureExtension.class)
class StartupReportTests {

	@Test
	void ownLockOnAReceivedKeyIsRefusedWithTheTransactionBackend() {
		receiver("transaction").run((context) -> assertThat(context).getFailure()
			.hasMessageContainingAll("Receiver#cancel", "lock.correctness.backend=", "senders-in-other-store"));
		receiver("memory").run((context) -> assertThat(subjects(context, "senders-in-other-store")).isEmpty());
	}

	private static ApplicationContextRunner receiver(String backend) {
		return Wallets.application(backend, Receiver.class)
			.withConfiguration(AutoConfigurations.of(LockHttpAutoConfiguration.class))
			.withBean(SenderLocks.class, () -> new SenderLocks(LongTtl.settings("app"), List::of, () -> null));
	}

	@ParameterizedTest
	@ValueSource(strings = { "jdbc", "transaction" })
	void postProcessorThatNeedsTheDatabaseCausesNoWarningAboutOurBeans(String backend, CapturedOutput output) {
		Wallets.application(backend, Reloader.class).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			wallets.inTransaction(() -> wallets.add(1));
			assertThat(context.getBeanFactory().getBeanDefinition("distributedLockTemplate").getRole())
				.isEqualTo(BeanDefinition.ROLE_APPLICATION);
		});

		assertThat(output.getOut()
			.lines()
			.filter((line) -> line.contains("is not eligible"))
			.map((line) -> line.replaceAll(".*Bean ('.*?' of type \\[.*?]).*", "$1")))
			.anyMatch((bean) -> bean.contains("dataSource"))
			.noneMatch((bean) -> bean.contains("lockspring") || bean.contains("distributedLock"));
	}

	private static List<String> subjects(BeanFactory context, String id) {
		return Wallets.reports(context)
			.stream()
			.filter((report) -> report.endsWith("lock.intended." + id))
			.map((report) -> report.replaceAll(".*add '(StartupReportTests.)?(.*)' to .*", "$2"))
			.toList();
	}

	static class Receiver {

		@RequiresFencingToken(resource = "order:#{#id}")
		void ship(long id) {
		}

		@DistributedLock(key = "order:#{#number}", mode = LockMode.CORRECTNESS)
		void cancel(long number) {
		}

		@DistributedLock(key = "invoice:#{#id}", mode = LockMode.CORRECTNESS)
		void bill(long id) {
		}

	}

	record Reloader(JdbcTemplate jdbc, PlatformTransactionManager transactions) implements BeanPostProcessor {
	}

}
