package org.lockspring.core

import java.util.concurrent.CompletableFuture
import java.util.function.Supplier
import kotlinx.coroutines.future.await
import kotlinx.coroutines.reactor.mono
import reactor.core.publisher.Mono

/** One method for each kind of caller. Subclasses declare the locks. */
open class ContractMethods {

    open fun blocking(work: Supplier<CompletableFuture<String>>): String? = work.get().get()

    open fun future(work: Supplier<CompletableFuture<String>>): CompletableFuture<String> = work.get()

    open fun reactive(work: Supplier<CompletableFuture<String>>): Mono<String> = Mono.fromFuture(work.get())

    open suspend fun suspending(work: Supplier<CompletableFuture<String>>): String? = work.get().await()

    companion object {

        @JvmStatic
        fun launch(bean: ContractMethods, work: Supplier<CompletableFuture<String>>): Mono<String> =
            mono { bean.suspending(work) }
    }
}
