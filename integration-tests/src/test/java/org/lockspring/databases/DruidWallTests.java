package org.lockspring.databases;

import java.util.List;
import java.util.function.Consumer;

import com.alibaba.druid.pool.DruidDataSource;
import com.alibaba.druid.wall.WallConfig;
import com.alibaba.druid.wall.WallFilter;
import org.aopalliance.intercept.MethodInvocation;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockUnavailableException;
import org.lockspring.testing.UsesServer;

import org.springframework.dao.ConcurrencyFailureException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;

/** Behind Druid's wall filter, locks work, or name the settings with which they do. */
@Tag("slow")
class DruidWallTests {

	abstract static class Contract extends ShortContract {

		Contract(Engine engine) {
			super(engine);
		}

		Instance behindWall(String backend, Consumer<WallConfig> settings) {
			WallFilter wall = new WallFilter();
			DruidDataSource druid = closeAtTheEnd(new DruidDataSource());
			druid.setUrl(this.database.getUrl());
			druid.setUsername(this.database.getUsername());
			druid.setPassword(this.database.getPassword());
			druid.setMaxActive(20);
			druid.setProxyFilters(List.of(wall));
			assertThatNoException().isThrownBy(druid::init);
			settings.accept(wall.getConfig());
			return closeAtTheEnd(new Instance(Disguise.pool(druid, MethodInvocation::proceed), backend));
		}

		Instance behindWall(String backend) {
			return behindWall(backend, (defaults) -> {
			});
		}

		void assertRefusedAtOnce(String backend, String remedy) {
			Methods methods = behindWall(backend).methods();
			assertThat(this.callers.start(() -> methods.waiting(newKey(), Methods.NOTHING)).outcome().orElseThrow())
				.isInstanceOf(LockUnavailableException.class)
				.hasMessageContaining(remedy);
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends Contract {

		MySql() {
			super(Engine.MYSQL);
		}

		@Override
		Instance startApplication(String backend) {
			return behindWall(backend);
		}

		@Test
		void onlyATransactionThatHasReadIsRefused() {
			Instance instance = behindWall("transaction");
			String key = newKey();
			Runnable deposit = () -> instance.methods().now(key, () -> instance.increment(1));
			instance.methods().now(newKey(), () -> {
				this.callers.complete(deposit);
				deposit.run();
			});
			assertThatExceptionOfType(ConcurrencyFailureException.class).isThrownBy(() -> instance.inTransaction(() -> {
				instance.balance(1);
				this.callers.complete(deposit);
				deposit.run();
			}));
			assertThat(instance.balance(1)).isEqualTo(3);
			assertThat(instance.reports()).singleElement().asString().contains("its snapshot is older");
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends Contract {

		MariaDb() {
			super(Engine.MARIADB);
		}

		@Override
		Instance startApplication(String backend) {
			return behindWall(backend, (wall) -> wall.setStrictSyntaxCheck(false));
		}

		@Test
		void refusalNamesTheRemedy() {
			assertRefusedAtOnce("jdbc", "strict-syntax-check=false");
		}

	}

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

		@Override
		Instance startApplication(String backend) {
			return behindWall(backend, (wall) -> {
				wall.setStrictSyntaxCheck(false);
				wall.setFunctionCheck(false);
			});
		}

		@ParameterizedTest
		@ValueSource(strings = { "jdbc", "transaction" })
		void refusalNamesTheRemedy(String backend) {
			assertRefusedAtOnce(backend, "function-check=false");
		}

	}

}
