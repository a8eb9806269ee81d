package org.lockspring.manual;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.lockspring.testing.Manual;

import static org.assertj.core.api.Assertions.assertThat;

/** Tests the ways into the manual: its links, and the pages that the code names. */
class ManualLinksTests {

	private static final Pattern LINK = Pattern.compile("]\\((?!http)([^)#]*)#?([^)]*)\\)");

	private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)$");

	private static final Pattern PAGE = Pattern.compile("\\bdocs/[\\w/-]+\\.md");

	private static final Pattern COMMIT = Pattern.compile("`[0-9a-f]{7,40}`");

	private static final List<Path> GUIDE = Manual.files(Manual.DOCS.resolve("guide"), ".md");

	@Test
	void linksLeadToFilesAndHeadings() {
		for (Path page : Manual.pages()) {
			for (MatchResult link : links(page)) {
				Path target = target(page, link);
				assertThat(target).as("target of a link in %s", page).exists();
				if (!link.group(2).isEmpty()) {
					assertThat(anchors(target)).as("link from %s to %s", page, target).contains(link.group(2));
				}
			}
		}
	}

	@Test
	void indexLeadsToEveryPage() {
		Path index = Manual.DOCS.resolve("README.md");
		assertThat(Manual.files(Manual.DOCS, ".md")).filteredOn((page) -> !page.equals(index))
			.isSubsetOf(targets(index));
	}

	@Test
	void guideNeedsNeitherInternalsNorHistory() {
		assertThat(GUIDE).isNotEmpty().allSatisfy((page) -> {
			assertThat(targets(page)).as("links in %s", page)
				.noneMatch((target) -> target.startsWith(Manual.DOCS.resolve("internals"))
						|| target.endsWith("CONTRIBUTING.md") || target.endsWith("CHANGELOG.md"));
			assertThat(Manual.read(page)).doesNotContainPattern(COMMIT);
		});
	}

	@Test
	void pagesThatCodeAndScriptsNameExist() {
		List<String> named = Stream
			.of(Manual.files(Path.of("src"), ".java"), Manual.files(Manual.ROOT.resolve(".ci"), ""),
					Manual.files(Manual.ROOT.resolve("lock-spring-boot-3/src"), ".java"),
					List.of(Path.of("pom.xml"), Manual.ROOT.resolve("pom.xml")))
			.flatMap(List::stream)
			.flatMap((file) -> PAGE.matcher(Manual.read(file)).results())
			.map(MatchResult::group)
			.distinct()
			.toList();
		assertThat(named).isNotEmpty().allSatisfy((page) -> assertThat(Manual.ROOT.resolve(page)).exists());
	}

	private static List<MatchResult> links(Path page) {
		return LINK.matcher(Manual.read(page)).results().toList();
	}

	private static List<Path> targets(Path page) {
		return links(page).stream().map((link) -> target(page, link)).toList();
	}

	private static Path target(Path page, MatchResult link) {
		return link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1)).normalize();
	}

	private static List<String> anchors(Path page) {
		return HEADING.matcher(Manual.read(page))
			.results()
			.map((heading) -> heading.group(1).toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-'))
			.toList();
	}

}
