package org.lockspring.annotation

import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.Test
import org.springframework.core.annotation.AliasFor

/** The application's own annotation, as the migration guide has it for Kotlin. */
@Tag("extended")
class KotlinAliasTests {

    @Test
    fun aliasOnTheGetterPassesTheKeysOn() {
        Locks.application(KotlinOrders::class.java).run { context ->
            context.getBean(KotlinOrders::class.java).place(listOf(2, 1), 7)

            assertThat(context.getBean(RecordingBackend::class.java).acquired())
                .containsExactlyInAnyOrder("product:1", "product:2", "user:7")
        }
    }

    @Target(AnnotationTarget.FUNCTION)
    @DistributedLock
    annotation class RedisLock(@get:AliasFor(annotation = DistributedLock::class) val key: String)

    open class KotlinOrders {

        @RedisLock(key = "{#ids.!['product:' + #this], 'user:' + #user}")
        open fun place(ids: List<Long>, user: Long) = ids.size

    }

}
