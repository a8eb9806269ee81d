package org.lockspring.web

import kotlinx.coroutines.yield
import org.lockspring.annotation.RejectDuplicates
import org.springframework.http.HttpStatus
import org.springframework.web.bind.annotation.PostMapping
import org.springframework.web.bind.annotation.RequestBody
import org.springframework.web.bind.annotation.RestController
import org.springframework.web.server.ResponseStatusException
import kotlin.properties.Delegates

/** A handler of Spring WebFlux that suspends, and rejects duplicates. */
@RestController
class SuspendingComments {

    @PostMapping("/suspending")
    @RejectDuplicates(within = "1h")
    suspend fun add(@RequestBody comment: Comment) {
        yield()
        if (comment.isEmpty) {
            throw ResponseStatusException(HttpStatus.BAD_REQUEST)
        }
    }

    /** Its content is in the fields of delegates. */
    class Comment {

        var text: String by Delegates.notNull()

        val isEmpty by lazy { text.isEmpty() }

    }

}
