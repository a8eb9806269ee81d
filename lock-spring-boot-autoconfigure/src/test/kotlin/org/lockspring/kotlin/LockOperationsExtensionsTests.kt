package org.lockspring.kotlin

import java.io.IOException
import java.util.concurrent.CompletableFuture
import org.assertj.core.api.Assertions.assertThat
import org.assertj.core.api.Assertions.assertThatExceptionOfType
import org.junit.jupiter.api.Test
import org.lockspring.CurrentLock
import org.lockspring.LockMode
import org.lockspring.LockNotAcquiredException
import org.lockspring.LockRequest
import org.lockspring.core.LockSettings
import org.lockspring.core.LockTemplate
import org.lockspring.memory.MemoryLockBackend

class LockOperationsExtensionsTests {

    private val lockTemplate = LockTemplate(MemoryLockBackend(), LockSettings("test"))

    @Test
    fun actionRunsUnderTheLockAndReturnsItsResult() {
        val key: String = lockTemplate.withLock("order:7") { lease -> lease.key() }
        assertThat(key).isEqualTo("order:7")
        lockTemplate.withLock("order:7") { assertThat(CurrentLock.isHeld("order:7")).isTrue() }
        val token = lockTemplate.withLock(LockRequest.of("order:7").withMode(LockMode.CORRECTNESS)) { it.fencingToken() }
        assertThat(token).isNotNull()
        val nothing: String? = lockTemplate.withLock("order:7") { null }
        assertThat(nothing).isNull()
        assertThat(CurrentLock.leases()).isEmpty()
    }

    @Test
    fun lambdaIsNotAmbiguousForCurrentLock() {
        lockTemplate.acquireDetached(LockRequest.of("order:7")).use { lease ->
            assertThat(CurrentLock.with<Boolean, RuntimeException>(lease) { CurrentLock.isHeld("order:7") }).isTrue()
        }
    }

    @Test
    fun exceptionsReachTheCallerUnchanged() {
        assertThatExceptionOfType(IOException::class.java)
            .isThrownBy { lockTemplate.withLock("order:7") { throw IOException("of the action") } }
            .withMessage("of the action")
    }

    @Test
    fun busyLockIsAnExceptionOrNull() {
        val elsewhere = CompletableFuture.supplyAsync { lockTemplate.acquire("order:7") }.join()
        assertThatExceptionOfType(LockNotAcquiredException::class.java)
            .isThrownBy { lockTemplate.withLock("order:7") { "never" } }
        assertThat(lockTemplate.tryWithLock("order:7") { "never" }).isNull()
        elsewhere.close()
        assertThat(lockTemplate.tryWithLock("order:7") { "done" }).isEqualTo("done")
    }

}
