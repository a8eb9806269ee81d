package org.lockspring.sample.lab;

import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Map;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

class ShownCodeTests {

	@Test
	void depositIsShownWithItsWrite() {
		assertThat(ShownCode.of("depositInCorrectness")).containsSubsequence("@DistributedLock",
				" depositInCorrectness(", "long balance(", "@Transactional\npublic void store(", "update account");
		assertThat(ShownCode.of("depositInEfficiency"))
			.containsSubsequence("@DistributedLock", " depositInEfficiency(", "long balance(", "void storeAtOnce(",
					"update account")
			.doesNotContain("@Transactional");
	}

	@Test
	void taskIsShownWithoutMethodsThatItDoesNotCall() {
		assertThat(ShownCode.of("count")).startsWith("@DistributedLock").doesNotContain("ccount", "deposit");
	}

	@Test
	void everyTaskIsShownWholeAndWithTheAnnotationsThatWereCompiled() {
		for (Method task : Tasks.class.getDeclaredMethods()) {
			if (Modifier.isPublic(task.getModifiers())) {
				String code = ShownCode.of(task.getName());
				assertThat(code).endsWith("\n}");
				for (Annotation annotation : task.getAnnotations()) {
					assertThat(code).contains("@" + annotation.annotationType().getSimpleName());
				}
			}
		}
	}

	@Test
	void unknownTaskIsRefused() {
		assertThatIllegalArgumentException().isThrownBy(() -> ShownCode.of("renamed"))
			.withMessageContaining("Tasks.java has no method 'renamed'");
	}

	@Test
	void experimentCannotRunATaskThatItDoesNotShow() {
		Run run = new Run(new Experiment("id", "Title", List.of(), ShownCode.of("count"), null, (same) -> {
			try (RunningInstance instance = new RunningInstance(same, new Lane("id", "Name"), Map.of())) {
				instance.begin("lockWithLibrary", "key");
			}
			return new Verdict(Verdict.Outcome.SAFE, "Ran", List.of());
		}));
		run.perform();
		assertThat(run.events().map(Event::text).blockLast()).contains("does not show 'lockWithLibrary'");
	}

}
