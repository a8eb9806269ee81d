package org.lockspring.sample;

import java.io.File;
import java.nio.file.Path;
import java.time.Instant;

import javax.xml.parsers.DocumentBuilderFactory;

import org.w3c.dom.Document;

/**
 * Ends the build with the number of tests that each module has run. Otherwise, the last
 * total would be that of the sample's few tests.
 */
public final class BuildTotals {

	private BuildTotals() {
	}

	/** The arguments are the project's folder and the start of the build. */
	public static void main(String[] arguments) throws Exception {
		long start = Instant.parse(arguments[1]).toEpochMilli();
		print("sample", Path.of(arguments[0], "sample-app"), start);
		print("library", Path.of(arguments[0], "lock-spring-boot-autoconfigure"), start);
	}

	private static void print(String name, Path module, long start) throws Exception {
		// Earlier builds leave their reports behind
		File[] reports = module.resolve("target/surefire-reports")
			.toFile()
			.listFiles((file) -> file.getName().matches("TEST-.*\\.xml") && file.lastModified() >= start);
		if (reports == null || reports.length == 0) {
			return;
		}
		int all = 0;
		int failed = 0;
		int skipped = 0;
		for (File file : reports) {
			Document report = DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(file);
			all += count(report, "testcase");
			failed += count(report, "failure") + count(report, "error");
			skipped += count(report, "skipped");
		}
		System.out.printf("%s: %d passed, %d failed, %d skipped%n", name, all - failed - skipped, failed, skipped);
	}

	private static int count(Document report, String element) {
		return report.getElementsByTagName(element).getLength();
	}

}
