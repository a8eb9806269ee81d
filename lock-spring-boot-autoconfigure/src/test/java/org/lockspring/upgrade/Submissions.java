package org.lockspring.upgrade;

import org.lockspring.annotation.RejectDuplicates;

import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** The submissions of {@link LedgerProgram}, which need the fourth release. */
@RestController
class Submissions {

	@GetMapping("/submit")
	@RejectDuplicates(within = "1h")
	public String submit(String order) {
		return "accepted";
	}

}
