package org.lockspring.autoconfigure;

import java.util.List;

import org.lockspring.testing.LockMistakes;

import org.springframework.context.ApplicationContext;

/** The reports of an application, as its log shows them. */
public final class ReportedMistakes {

	private ReportedMistakes() {
	}

	public static List<String> of(ApplicationContext context) {
		return LockMistakes.of(context)
			.list()
			.stream()
			.map((mistake) -> mistake.statement() + ". " + mistake.remedy())
			.toList();
	}

}
