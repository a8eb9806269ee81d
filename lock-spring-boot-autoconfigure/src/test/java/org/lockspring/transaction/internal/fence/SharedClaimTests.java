package org.lockspring.transaction.internal.fence;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.ManagedLease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

@Tag("extended")
class SharedClaimTests {

	private static final FencingToken TOKEN = new FencingToken(1);

	private static final List<Consumer<SharedClaim>> CHANGES = List.of((claim) -> claim.accept(() -> {
	}), (claim) -> claim.refuse(new StaleFencingTokenException("k", TOKEN, new FencingToken(2), "overtaken")),
			SharedClaim::close, SharedClaim::end);

	private final ManagedLease lease = mock(ManagedLease.class);

	@Test
	void diagramInTheDocumentationShowsEveryChangeOfState() throws IOException {
		Set<String> seen = new TreeSet<>();
		explore(List.of(), seen);
		assertThat(Pattern.compile("\\b[A-Z]{2,} --> [A-Z]{2,}\\b")
			.matcher(Files.readString(Path.of("../docs/internals/fencing.md")))
			.results()
			.map(MatchResult::group)).containsExactlyInAnyOrderElementsOf(seen);
	}

	/** Try each change after a history, and go on from each new transition. */
	private void explore(List<Consumer<SharedClaim>> history, Set<String> seen) {
		for (Consumer<SharedClaim> change : CHANGES) {
			SharedClaim claim = new SharedClaim(new ClaimKey((resource, token) -> {
			}, "k", TOKEN, null), new ConcurrentHashMap<>(), this.lease,
					ClaimPlan.of(ClaimPlan.Occasion.BEGIN, Set.of()));
			history.forEach((earlier) -> earlier.accept(claim));
			SharedClaim.State before = claim.state();
			change.accept(claim);
			if (claim.state() != before && seen.add(before + " --> " + claim.state())) {
				List<Consumer<SharedClaim>> longer = new ArrayList<>(history);
				longer.add(change);
				explore(longer, seen);
			}
		}
	}

}
