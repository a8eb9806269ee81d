package org.lockspring.composition;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.testing.UsesServer;

import org.springframework.aop.framework.autoproxy.AbstractAutoProxyCreator;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** The library's transaction is the one that a method with REQUIRES_NEW asks for. */
@UsesServer("h2")
class NewTransactionTests {

	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void workCommitsOnlyWithItsRecord(String backend) {
		Wallets.application(backend, Bonus.class).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			Bonus bonus = context.getBean(Bonus.class);
			// A transaction of the method's own would commit after a checked exception
			assertThatExceptionOfType(Exception.class).isThrownBy(() -> bonus.failChecked(() -> wallets.add(1)))
				.withMessage("checked");
			bonus.once(1,
					() -> wallets.add(1, () -> TransactionAspectSupport.currentTransactionStatus().setRollbackOnly()));
			assertThat(wallets.balance()).isEqualTo(100);
			bonus.once(1, () -> wallets.add(1));
			assertThatExceptionOfType(WorkAlreadyDoneException.class)
				.isThrownBy(() -> bonus.once(1, () -> wallets.add(1)));
			assertThat(wallets.balance()).isEqualTo(101);
			assertThat(Wallets.reports(context)).isEmpty();
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void recursiveCallHasItsOwnTransaction(String backend) {
		Wallets.application(backend, Bonus.class).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			Bonus bonus = context.getBean(Bonus.class);
			assertThatIllegalStateException().isThrownBy(() -> bonus.once(1, () -> {
				bonus.once(2, () -> wallets.add(1));
				throw new IllegalStateException();
			}));
			assertThatExceptionOfType(WorkAlreadyDoneException.class)
				.isThrownBy(() -> bonus.once(2, () -> wallets.add(1)));
			bonus.once(1, () -> wallets.add(10));
			assertThat(wallets.balance()).isEqualTo(111);
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void callbackAfterACommitCanCallTheMethod(String backend) {
		Wallets.application(backend, Bonus.class).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			context.getBean(TransactionTemplate.class)
				.executeWithoutResult((status) -> TransactionSynchronizationManager
					.registerSynchronization(new TransactionSynchronization() {

						@Override
						public void afterCommit() {
							context.getBean(Bonus.class).once(1, () -> wallets.add(1));
						}

					}));
			assertThat(wallets.balance()).isEqualTo(101);
		});
	}

	@Test
	void lockOfTheTransactionBackendIsInTheNewTransaction() {
		Wallets.application("transaction", Bonus.class).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			context.getBean(TransactionTemplate.class).executeWithoutResult((caller) -> {
				context.getBean(Bonus.class).locked(() -> wallets.add(1));
				context.getBean(Bonus.class).locked(() -> wallets.add(1));
				caller.setRollbackOnly();
			});
			assertThat(wallets.balance()).isEqualTo(102);
			assertThat(Wallets.reports(context)).isEmpty();
		});
	}

	@Test
	void frozenProxyIsRefusedAtStartup() {
		frozen().withBean(Bonus.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("Bonus#", "REQUIRES_NEW begins a second transaction", "not frozen"));
	}

	@Test
	void frozenProxyOfALazyBeanIsRefusedBeforeTheWork() {
		frozen().withBean(Bonus.class, Bonus::new, (definition) -> definition.setLazyInit(true)).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> context.getBean(Bonus.class).once(1, () -> wallets.add(1)))
				.withMessageContaining("REQUIRES_NEW begins a second transaction");
			assertThat(wallets.balance()).isEqualTo(100);
		});
	}

	private static ApplicationContextRunner frozen() {
		return Wallets.application("memory")
			.withInitializer((context) -> context.getBeanFactory().addBeanPostProcessor(new BeanPostProcessor() {

				@Override
				public Object postProcessAfterInitialization(Object bean, String name) {
					if (bean instanceof AbstractAutoProxyCreator creator) {
						creator.setFrozen(true);
					}
					return bean;
				}

			}));
	}

	static class Bonus {

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = "bonus:#{#id}", mode = LockMode.CORRECTNESS, once = "forever")
		void once(int id, Runnable work) {
			work.run();
		}

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = "checked", mode = LockMode.CORRECTNESS, once = "forever")
		void failChecked(Runnable work) throws Exception {
			work.run();
			throw new Exception("checked");
		}

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = Wallets.KEY, mode = LockMode.CORRECTNESS)
		void locked(Runnable work) {
			work.run();
		}

	}

}
