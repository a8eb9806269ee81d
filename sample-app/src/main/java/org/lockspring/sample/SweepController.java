package org.lockspring.sample;

import java.util.List;

import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

@RestController
class SweepController {

	private final SweepService sweepService;

	SweepController(SweepService sweepService) {
		this.sweepService = sweepService;
	}

	@PostMapping("/sweeps")
	SweepService.Result sweep(@RequestBody Order order) {
		return this.sweepService.sweep(order.from(), order.to());
	}

	record Order(List<String> from, String to) {

		Order {
			from = List.copyOf(from);
			if (from.contains(to)) {
				throw new IllegalArgumentException("An account cannot be swept into itself");
			}
		}

	}

}
