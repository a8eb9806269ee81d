package org.lockspring.sample.lab;

import java.util.List;
import java.util.Map;

import reactor.core.publisher.Flux;

import org.springframework.http.HttpStatus;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

@RestController
@RequestMapping("/lab")
class LaboratoryController {

	private final Laboratory laboratory;

	LaboratoryController(Laboratory laboratory) {
		this.laboratory = laboratory;
	}

	@GetMapping("/experiments")
	List<Experiment> experiments() {
		return this.laboratory.experiments();
	}

	@GetMapping("/code")
	Map<String, String> code() {
		return Map.of("comments", ShownCode.of(Comments.class, "add"), "drafts",
				ShownCode.of(Drafts.class, "open", "save", "extend", "close"));
	}

	/**
	 * Return the run that is under way, if there is one, whichever page has started it.
	 */
	@GetMapping("/runs")
	List<Started> running() {
		return this.laboratory.running().map(Started::of).stream().toList();
	}

	@PostMapping("/runs")
	@ResponseStatus(HttpStatus.CREATED)
	Started start(@RequestBody Order order) {
		return Started.of(this.laboratory.start(order.experiment()));
	}

	/**
	 * Send all events from the beginning, or those that a page has missed while it was
	 * disconnected.
	 */
	@GetMapping("/runs/{id}/events")
	Flux<ServerSentEvent<Event>> events(@PathVariable long id,
			@RequestHeader(name = "Last-Event-ID", defaultValue = "0") long last) {
		return this.laboratory.find(id)
			.events()
			.index((index, event) -> ServerSentEvent.builder(event).id(String.valueOf(index + 1)).build())
			.skip(last);
	}

	@DeleteMapping("/runs/{id}")
	@ResponseStatus(HttpStatus.NO_CONTENT)
	void stop(@PathVariable long id) {
		this.laboratory.find(id).stop("You have stopped the experiment");
	}

	record Order(String experiment) {
	}

	record Started(long id, String experiment) {

		static Started of(Run run) {
			return new Started(run.id(), run.experiment().id());
		}

	}

}
