package org.lockspring.laws;

import java.util.List;
import java.util.Random;

import static org.assertj.core.api.Assertions.assertThat;

/** A language of programs, with its interpreter and its oracle. */
interface ProgramFamily<S extends Enum<S>> extends AutoCloseable {

	/** Return the dimensions. The first value of each is the simplest. */
	List<Class<? extends Enum<?>>> dimensions();

	Class<S> steps();

	/** Draw the steps for some settings. Invalid programs are discarded. */
	Program<S> generate(List<Enum<?>> settings, Random random);

	/** Return whether a user could write the program. Must not depend on its outcome. */
	boolean isValid(Program<S> program);

	/** Run the program on fresh data, and check the laws. */
	Verdict check(Program<S> program);

	default Verdict check(String text) {
		Program<S> program = Program.parse(text, dimensions(), steps());
		assertThat(isValid(program)).as(text + " is valid").isTrue();
		return check(program);
	}

	@Override
	void close();

	/** Draw up to {@code max} steps. A step that is listed twice is twice as likely. */
	static <S> List<S> draw(Random random, int max, List<S> steps) {
		return random.ints(random.nextInt(max + 1), 0, steps.size()).mapToObj(steps::get).toList();
	}

}
