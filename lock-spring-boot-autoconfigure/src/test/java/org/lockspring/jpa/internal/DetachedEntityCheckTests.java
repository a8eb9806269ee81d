package org.lockspring.jpa.internal;

import java.util.List;
import java.util.Set;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Version;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
class DetachedEntityCheckTests {

	private final ApplicationContextRunner application = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
				LockFencingAutoConfiguration.class))
		.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=memory")
		.withBean("first", Accounts.class)
		.withBean("second", Accounts.class);

	@Test
	void eachLockedMethodThatReceivesAnEntityWithoutVersionIsReportedOnce(CapturedOutput output) {
		this.application.run((context) -> assertThat(context).hasNotFailed());
		assertThat(output.toString().lines().filter((line) -> line.contains("@Version")))
			.allMatch((line) -> line.contains("WARN") && line.contains("to Account. "))
			.extracting((line) -> line.replaceAll(".*Accounts#(\\w+)\\(.*", "$1"))
			.containsExactlyInAnyOrder("add", "addAll", "addEach", "addInherited");
	}

	@Test
	void jpaMayBeAbsent(CapturedOutput output) {
		this.application
			.withClassLoader(new FilteredClassLoader("jakarta.persistence", "org.hibernate", "org.springframework.orm"))
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(output).doesNotContain("@Version");
	}

	@Entity
	public static class Account {

		@Id
		Long id;

	}

	public static class Versioned {

		@Version
		long version;

	}

	@Entity
	public static class VersionedAccount extends Versioned {

		@Id
		Long id;

	}

	public static class Adding<T> {

		@DistributedLock("k")
		public void addInherited(T account) {
		}

	}

	public static class Accounts extends Adding<Account> {

		@DistributedLock(key = "k", mode = LockMode.CORRECTNESS)
		@DistributedLock("other")
		public void add(long amount, Account account) {
		}

		@DistributedLock("k")
		public void addAll(Set<? extends Account> accounts) {
		}

		@DistributedLock("k")
		public void addEach(Account... accounts) {
		}

		@DistributedLock("k")
		public void addVersioned(VersionedAccount account, List<VersionedAccount> accounts) {
		}

		@DistributedLock("k")
		public void addById(long id) {
		}

		public void addWithoutLock(Account account) {
		}

	}

}
