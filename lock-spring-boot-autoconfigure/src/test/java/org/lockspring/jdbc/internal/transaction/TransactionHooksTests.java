package org.lockspring.jdbc.internal.transaction;

import java.util.function.Consumer;

import javax.sql.DataSource;

import org.hibernate.Interceptor;
import org.hibernate.SessionEventListener;
import org.hibernate.engine.jdbc.connections.internal.UserSuppliedConnectionProviderImpl;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("extended")
class TransactionHooksTests {

	private final DataSource database = new DriverManagerDataSource("jdbc:h2:mem:transaction-hooks");

	@Test
	void plainManagersHaveNone() {
		assertThat(TransactionHooks.mayExist(new JdbcTransactionManager(this.database))).isFalse();
		assertThat(mayExistWith("hibernate.show_sql", "false")).isFalse();
	}

	@Test
	void connectionProviderIsOne() {
		assertThat(mayExistWith("hibernate.connection.provider_class", UserSuppliedConnectionProviderImpl.class))
			.isTrue();
	}

	@Test
	void sessionListenerIsOne() {
		assertThat(mayExistWith("hibernate.session.events.auto", Listener.class.getName())).isTrue();
	}

	@Test
	void interceptorOfEachSessionIsOne() {
		assertThat(mayExistWith("hibernate.session_factory.session_scoped_interceptor", Listener.class)).isTrue();
	}

	@Test
	void initializerOfTheFactoryIsOne() {
		assertThat(mayExist((factory) -> factory.setEntityManagerInitializer((entities) -> entities.clear()))).isTrue();
	}

	private boolean mayExistWith(String setting, Object value) {
		return mayExist((factory) -> factory.getJpaPropertyMap().put(setting, value));
	}

	private boolean mayExist(Consumer<LocalContainerEntityManagerFactoryBean> change) {
		LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
		factory.setDataSource(this.database);
		factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
		factory.setManagedTypes(PersistenceManagedTypes.of());
		factory.getJpaPropertyMap().put("jakarta.persistence.validation.mode", "none");
		factory.getJpaPropertyMap().put("hibernate.dialect", "org.hibernate.dialect.H2Dialect");
		change.accept(factory);
		factory.afterPropertiesSet();
		try {
			return TransactionHooks.mayExist(new JpaTransactionManager(factory.getObject()));
		}
		finally {
			factory.destroy();
		}
	}

	public static class Listener implements SessionEventListener, Interceptor {

	}

}
