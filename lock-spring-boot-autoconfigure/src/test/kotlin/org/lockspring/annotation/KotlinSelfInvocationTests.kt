package org.lockspring.annotation

import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.yield
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.extension.ExtendWith
import org.lockspring.LockRequest
import org.lockspring.core.LockOperations
import org.lockspring.kotlin.tryWithLock
import org.lockspring.kotlin.withLock
import org.springframework.boot.test.system.CapturedOutput
import org.springframework.boot.test.system.OutputCaptureExtension

private const val SOURCE = "src/test/kotlin/org/lockspring/annotation/KotlinSelfInvocationTests.kt"

/** Calls on `this` as the Kotlin compiler writes them. */
@ExtendWith(OutputCaptureExtension::class)
class KotlinSelfInvocationTests {

    @Test
    fun reportsCallsOnThisAndNoOthers(output: CapturedOutput) {
        Locks.application(KotlinOrders::class.java, KotlinHolders::class.java)
            .withPropertyValues("lock.on-mistake=warn")
            .run { context -> assertThat(context).hasNotFailed() }
        assertThat(SelfInvocationTests.reported(output, "KotlinSelfInvocationTests.kt"))
            .isEqualTo(SelfInvocationTests.marked(SOURCE))
    }

    open class KotlinOrders {

        @DistributedLock("order:#{#id}")
        open fun ship(id: Long, fast: Boolean = false): String? = if (fast) null else "$id"

        open fun direct() {
            ship(1, true); // bypasses
        }

        open fun withDefaultArguments() {
            ship(1); // bypasses
        }

        open fun inLambdas(ids: List<Long>) {
            ids.forEach {
                ship(it, true); // bypasses
            }
            Runnable {
                ship(2, true); // bypasses
            }.run()
        }

        open fun another(other: KotlinOrders) {
            other.ship(1)
            other.ship(1, true)
            Runnable { other.ship(2, true) }.run()
        }

        open fun byReference(): (Long, Boolean) -> String? {
            return this::ship; // bypasses
        }

        open fun inAnObject(): Runnable = object : Runnable {
            override fun run() {
                ship(1); // bypasses
            }
        }

        open suspend fun inACoroutine() {
            yield()
            coroutineScope {
                yield()
                ship(1); // bypasses
            }
        }

        // A final method runs on the proxy
        fun onTheProxy() = ship(1)

    }

    interface KotlinApi {

        @DistributedLock("order:#{#id}")
        fun cancel(id: Long, fast: Boolean = false) = Unit

    }

    open class KotlinHolders : KotlinApi {

        @DistributedLock("order:#{#id}")
        open fun ship(id: Long = 0, fast: Boolean = false) = Unit

        @DistributedLock("order:#{#id}")
        open suspend fun pay(id: Long) = yield()

        @DistributedLock("order:#{#id}")
        open fun withDefaultArguments(id: Long) {
            ship(id)
            cancel(id)
            Runnable { ship(id) }.run()
            ship(); // bypasses
        }

        @DistributedLock("order:#{#id}")
        open suspend fun afterSuspending(id: Long, other: Long) {
            yield()
            pay(id)
            helper(id)
            coroutineScope {
                yield()
                pay(id)
            }
            pay(other); // bypasses
        }

        open fun underATemplate(locks: LockOperations, id: Long) {
			locks.withLock("order:$id") { ship(id) }
			locks.tryWithLock(LockRequest.of("order:$id")) { ship(id) }
			locks.withLock("customer:$id") {
				ship(id); // bypasses
			}
		}

		private suspend fun helper(id: Long) {
            yield()
            pay(id)
            yield()
        }

    }

}
