package example.kotlin

import org.lockspring.LockMode
import org.lockspring.WorkAlreadyDoneException
import org.lockspring.annotation.DistributedLock
import org.springframework.http.ResponseEntity
import org.springframework.jdbc.core.JdbcTemplate
import org.springframework.web.bind.annotation.ExceptionHandler
import org.springframework.web.bind.annotation.PostMapping
import org.springframework.web.bind.annotation.RequestParam
import org.springframework.web.bind.annotation.RestController

@RestController
class Webhooks(private val jdbc: JdbcTemplate) {

    @PostMapping("/webhooks")
    @DistributedLock(key = "event:#{#id}", mode = LockMode.CORRECTNESS, waitTime = "5s", once = "forever")
    fun handle(@RequestParam id: String, @RequestParam order: String) {
        jdbc.update("UPDATE orders SET paid = TRUE WHERE id = ?", order)
    }

    // If a nested run-once call threw this, the event has failed
    @ExceptionHandler(WorkAlreadyDoneException::class)
    fun answer(ex: WorkAlreadyDoneException): ResponseEntity<Void> =
        ResponseEntity.status(if (ex.isFromInnerCall) 500 else 200).build()

}
