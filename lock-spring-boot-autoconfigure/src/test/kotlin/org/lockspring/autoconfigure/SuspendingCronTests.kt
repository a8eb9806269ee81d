package org.lockspring.autoconfigure

import java.util.concurrent.atomic.AtomicInteger
import kotlinx.coroutines.yield
import org.assertj.core.api.Assertions.assertThat
import org.awaitility.Awaitility.await
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.Test
import org.lockspring.annotation.DistributedLock
import org.lockspring.memory.MemoryLockBackend
import org.lockspring.testing.ManualScheduler
import org.springframework.boot.autoconfigure.AutoConfigurations
import org.springframework.boot.test.context.runner.ApplicationContextRunner
import org.springframework.scheduling.annotation.EnableScheduling
import org.springframework.scheduling.annotation.Scheduled

/** A cron function that suspends takes its ticks like any other. */
@Tag("extended")
class SuspendingCronTests {

    @Test
    fun tickIsTakenBeforeTheFunctionStarts() {
        val runs = AtomicInteger()
        ApplicationContextRunner()
            .withConfiguration(
                AutoConfigurations.of(LockAutoConfiguration::class.java, LockAnnotationAutoConfiguration::class.java)
            )
            .withPropertyValues("lock.efficiency.backend=memory")
            .withBean(ManualScheduler::class.java)
            .withBean("job", Job::class.java, runs)
            .run { context ->
                context.getBean(ManualScheduler::class.java).fire("clean")
                await().until { runs.get() == 1 }
                assertThat(context.getBean(MemoryLockBackend::class.java).findAll("application:tick:{", 2))
                    .hasSize(1)
            }
    }

    @EnableScheduling
    open class Job(private val runs: AtomicInteger) {

        @Scheduled(cron = "@hourly")
        @DistributedLock("cleanup")
        open suspend fun clean() {
            yield()
            runs.incrementAndGet()
        }
    }
}
