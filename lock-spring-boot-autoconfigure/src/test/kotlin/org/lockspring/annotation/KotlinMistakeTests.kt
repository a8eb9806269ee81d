package org.lockspring.annotation

import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import org.lockspring.testing.LockMistakes

/** Constant keys on Kotlin functions. */
class KotlinMistakeTests {

    @Test
    fun reportsKeysThatNameAParameter() {
        Locks.application(KotlinEvents::class.java).withPropertyValues("lock.on-mistake=warn").run { context ->
            assertThat(LockMistakes.of(context).list().map { it.remedy().substringBefore(". If") })
                .containsExactlyInAnyOrder("Write \"event:#{#id}\"", "Write \"order:#{#orderId}\"")
        }
    }

    open class KotlinEvents {

        @DistributedLock("event:\$id")
        open fun handle(id: String) = id

        @DistributedLock("order:{orderId}")
        open suspend fun ship(orderId: Long) = orderId

        @DistributedLock("event:#{#id}")
        open suspend fun correct(id: String) = id

    }

}
