package org.lockspring.transaction.internal.fence;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.transaction.internal.fence.ClaimPlan.Fact;
import org.lockspring.transaction.internal.fence.ClaimPlan.Lookup;
import org.lockspring.transaction.internal.fence.ClaimPlan.Occasion;

import static org.assertj.core.api.Assertions.assertThat;

/** Every check runs in every case, except for those in the table. */
@Tag("extended")
class ClaimPlanTests {

	/** The skipped check, the occasion, the fact (! if absent), and why that is safe. */
	private static final List<Exemption> TABLE = """
			COMPARE_SNAPSHOT | BEGIN  | TOKEN_COMMITTED   | older holders had finished before the transaction began
			COMPARE_SNAPSHOT | SOLE   | CLAIMS_ON_ACQUIRE | the same, unless the guard reads after the claim
			COMPARE_SNAPSHOT | SOLE   | READS_AFTER_CLAIM | the snapshot begins after the wait for older holders
			COMPARE_SNAPSHOT | INSIDE | BEGAN_AFTER_CLAIM | older holders had finished before the transaction began
			LOOK_FOR_RECORD  | SOLE   | !KEEPS_DATA       | it reads only under its claim, so it sees an inner commit
			LOOK_AT_COMMIT   | SOLE   | !KEEPS_DATA       | the same
			LOOK_AT_COMMIT   | BEGIN  | TOKEN_COMMITTED   | the claim has looked, and its row lock prevents new records
			RECORD_COMMIT    | BEGIN  | TOKEN_COMMITTED   | the token is committed, so no rollback makes it forgotten
			REPEAT_CLAIM     | BEGIN  | KEEPS_FIRST_CLAIM | only the end of the transaction undoes its first statement
			REPEAT_CLAIM     | SOLE   | KEEPS_FIRST_CLAIM | the same
			CLAIM_AT_ONCE    | BEGIN  | TOKEN_COMMITTED   | older holders are out, and the commit checks for newer ones
			""".lines().map((row) -> row.split(" *[|] *", -1)).map(Exemption::new).toList();

	@ParameterizedTest
	@EnumSource
	void checkIsSkippedOnlyForAReason(Check check) {
		for (Occasion occasion : Occasion.values()) {
			for (Set<Fact> facts : allCombinations()) {
				List<String> reasons = TABLE.stream()
					.filter((row) -> row.check() == check && row.applies(occasion, facts))
					.map(Exemption::reason)
					.toList();
				assertThat(check.runs(ClaimPlan.of(occasion, facts)))
					.as("%s runs for %s with %s, unless %s", check, occasion, facts, reasons)
					.isEqualTo(reasons.isEmpty());
			}
		}
	}

	private static List<Set<Fact>> allCombinations() {
		return IntStream.range(0, 1 << Fact.values().length).mapToObj((bits) -> {
			Set<Fact> facts = EnumSet.noneOf(Fact.class);
			List<Fact> all = Arrays.asList(Fact.values());
			all.stream().filter((fact) -> ((bits >> all.indexOf(fact)) & 1) == 1).forEach(facts::add);
			return facts;
		}).toList();
	}

	enum Check {

		COMPARE_SNAPSHOT, LOOK_FOR_RECORD, LOOK_AT_COMMIT, RECORD_COMMIT, REPEAT_CLAIM, CLAIM_AT_ONCE;

		boolean runs(ClaimPlan plan) {
			return switch (this) {
				case COMPARE_SNAPSHOT -> plan.comparesSnapshot();
				case LOOK_FOR_RECORD -> plan.lookup() != Lookup.NEVER;
				case LOOK_AT_COMMIT -> plan.lookup() == Lookup.AT_COMMIT;
				case RECORD_COMMIT -> plan.needsRecord();
				case REPEAT_CLAIM -> plan.repeatsClaim();
				case CLAIM_AT_ONCE -> !plan.mayDefer();
			};
		}

	}

	private record Exemption(Check check, Occasion occasion, Fact fact, boolean present, String reason) {

		Exemption(String[] row) {
			this(Check.valueOf(row[0]), Occasion.valueOf(row[1]), Fact.valueOf(row[2].replace("!", "")),
					!row[2].startsWith("!"), row[3]);
		}

		boolean applies(Occasion other, Set<Fact> facts) {
			return this.occasion == other && facts.contains(this.fact) == this.present;
		}

	}

}
