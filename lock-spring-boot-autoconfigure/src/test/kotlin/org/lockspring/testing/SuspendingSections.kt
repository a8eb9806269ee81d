package org.lockspring.testing

import kotlinx.coroutines.reactor.awaitSingleOrNull
import kotlinx.coroutines.reactor.mono
import org.lockspring.LockMode
import org.lockspring.annotation.DistributedLock
import reactor.core.publisher.Mono

/** Runs the steps of a generated program in a locked suspending function. */
open class SuspendingSections {

    @DistributedLock(key = "#{#p0}", mode = LockMode.CORRECTNESS)
    open suspend fun correctness(key: String, steps: Mono<Void>) {
        steps.awaitSingleOrNull()
    }

    @DistributedLock(key = "#{#p0}")
    open suspend fun efficiency(key: String, steps: Mono<Void>) {
        steps.awaitSingleOrNull()
    }

    companion object {

        @JvmStatic
        fun call(bean: SuspendingSections, mode: LockMode, key: String, steps: Mono<Void>): Mono<Void> =
            mono { if (mode == LockMode.CORRECTNESS) bean.correctness(key, steps) else bean.efficiency(key, steps) }.then()
    }
}
