package org.lockspring.databases;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

/** A failover leaves the connections on a server that accepts no writes. */
@Tag("slow")
class ReadOnlyServerTests {

	@Nested
	@UsesServer("mysql")
	class MySql extends Contract {

		MySql() {
			super(Engine.MYSQL);
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends Contract {

		MariaDb() {
			super(Engine.MARIADB);
		}

	}

	@ExtendWith(OutputCaptureExtension.class)
	abstract static class Contract extends DatabaseFixture {

		private static final String PROPERTY = "lock.fencing.jdbc.terminate-stale-transactions";

		Contract(Engine engine) {
			super(engine);
		}

		@Test
		void callFailsAsWithoutTakeovers(CapturedOutput output) {
			// The setting does not apply to an administrator
			this.observer.execute("CREATE USER IF NOT EXISTS demoted");
			this.observer.execute("GRANT ALL ON * TO demoted");
			Throwable plain = failure(false);
			Throwable terminating = failure(true);
			assertThat(plain).hasStackTraceContaining("read-only");
			assertThat(terminating).hasSameClassAs(plain).hasMessageNotContaining(PROPERTY);
			assertThat(output.getAll().lines()).noneMatch((line) -> line.matches(".*WARN.*" + PROPERTY + ".*"));
		}

		private Throwable failure(boolean terminates) {
			try (Instance instance = new Instance(
					Instance.pool(new DriverManagerDataSource(this.database.getUrl(), "demoted", ""), 4), "memory",
					PROPERTY + "=" + terminates)) {
				// From its second call on, a method claims only in its transaction
				instance.methods().now(newKey(), Methods.NOTHING);
				this.observer.execute("SET GLOBAL read_only = ON");
				return catchThrowable(() -> instance.methods().now(newKey(), Methods.NOTHING));
			}
			finally {
				this.observer.execute("SET GLOBAL read_only = OFF");
			}
		}

	}

}
