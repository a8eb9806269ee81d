package org.lockspring.sample.lab;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;

import org.springframework.core.io.ClassPathResource;

/**
 * A Chromium without a window, which the tests control through an installed chromedriver.
 */
final class Browser implements AutoCloseable {

	private final ChromeDriver driver;

	Browser() {
		ChromeDriverService service = new ChromeDriverService.Builder()
			.usingDriverExecutable(findDriver().orElseThrow())
			.build();
		// CI runs as root, for whom Chromium has no sandbox
		this.driver = new ChromeDriver(service,
				new ChromeOptions().addArguments("--headless", "--no-sandbox", "--hide-scrollbars"));
		// The rules for accessible pages look at every element
		this.driver.manage().timeouts().scriptTimeout(Duration.ofMinutes(2));
	}

	/**
	 * Return whether the tests can run. In CI they have to: a missing browser is an error
	 * there.
	 */
	static boolean isInstalledOrRequired() {
		return findDriver().isPresent() || Boolean.parseBoolean(System.getenv("CI"));
	}

	private static Optional<File> findDriver() {
		return Stream.of(System.getenv("PATH").split(Pattern.quote(File.pathSeparator)))
			.map((folder) -> new File(folder, "chromedriver"))
			.filter(File::canExecute)
			.findFirst();
	}

	void open(String url) {
		this.driver.get(url);
	}

	void reload() {
		this.driver.navigate().refresh();
	}

	void goBack() {
		this.driver.navigate().back();
	}

	void click(String selector) {
		find(selector).click();
	}

	/**
	 * Send the second half of a double click, however long ago the first one was.
	 */
	void clickAgain(String selector) {
		List<Number> middle = run("""
				arguments[0].scrollIntoView({ block: 'center' });
				const { x, y, width, height } = arguments[0].getBoundingClientRect();
				return [x + width / 2, y + height / 2];
				""", find(selector));
		for (String type : List.of("mousePressed", "mouseReleased")) {
			this.driver.executeCdpCommand("Input.dispatchMouseEvent",
					Map.of("type", type, "x", middle.get(0), "y", middle.get(1), "button", "left", "clickCount", 2));
		}
	}

	/**
	 * Send what a keyboard repeats while its Enter key is held down.
	 */
	void repeatEnter() {
		this.driver.executeCdpCommand("Input.dispatchKeyEvent", Map.of("type", "keyDown", "key", "Enter", "text", "\r",
				"windowsVirtualKeyCode", 13, "autoRepeat", true));
	}

	/**
	 * Replace the text of a field.
	 */
	void enter(String selector, String text) {
		find(selector).clear();
		find(selector).sendKeys(text);
	}

	/**
	 * Press a key in the element that has the focus.
	 */
	void press(Keys key) {
		this.driver.switchTo().activeElement().sendKeys(key);
	}

	boolean isVisible(String selector) {
		return find(selector).isDisplayed();
	}

	/**
	 * Return the text that the user sees in an element.
	 */
	String text(String selector) {
		return find(selector).getText();
	}

	String attribute(String selector, String name) {
		return find(selector).getDomAttribute(name);
	}

	private WebElement find(String selector) {
		return this.driver.findElement(By.cssSelector(selector));
	}

	/**
	 * Return the texts of all elements, also of those that are not visible.
	 */
	List<String> texts(String selector) {
		return this.driver.findElements(By.cssSelector(selector))
			.stream()
			.map((element) -> element.getDomProperty("textContent"))
			.toList();
	}

	@SuppressWarnings("unchecked")
	<T> T run(String script, Object... arguments) {
		return (T) this.driver.executeScript(script, arguments);
	}

	/**
	 * Return the elements for which the user has to scroll to the right.
	 */
	List<String> findTooWide() {
		return run(
				"""
						return [...document.querySelectorAll('body *')]
							.filter((element) => element.getBoundingClientRect().right > document.documentElement.clientWidth + 1)
							.filter((element) => !element.parentElement.closest('svg'))
							.map((element) => element.outerHTML.slice(0, 200));
						""");
	}

	/**
	 * Return what the rules for accessible pages object to.
	 */
	@SuppressWarnings("unchecked")
	List<String> findBarriers() throws IOException {
		this.driver.executeScript(new ClassPathResource("axe.min.js").getContentAsString(StandardCharsets.UTF_8));
		return (List<String>) this.driver.executeAsyncScript("""
				const done = arguments[arguments.length - 1];
				axe.run().then((results) => done(results.violations.flatMap((rule) =>
						rule.nodes.map((node) => `${rule.help}: ${node.html} ${node.failureSummary}`))));
				""");
	}

	/**
	 * Show the page as another device does.
	 * @param theme {@code light} or {@code dark}
	 */
	void imitate(int width, String theme) {
		this.driver.executeCdpCommand("Emulation.setDeviceMetricsOverride",
				Map.of("width", width, "height", 900, "deviceScaleFactor", 1, "mobile", false));
		this.driver.executeCdpCommand("Emulation.setEmulatedMedia",
				Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", theme))));
	}

	void disconnect(boolean disconnected) {
		this.driver.executeCdpCommand("Network.enable", Map.of());
		this.driver.executeCdpCommand("Network.emulateNetworkConditions",
				Map.of("offline", disconnected, "latency", 0, "downloadThroughput", -1, "uploadThroughput", -1));
	}

	/**
	 * Take a picture of an element, with two pixels for each one on the page.
	 */
	void photograph(String selector, Path file) throws IOException {
		Map<String, Object> area = run("""
				const { x, y, width, height } = arguments[0].getBoundingClientRect();
				return { x: x + scrollX, y: y + scrollY, width, height, scale: 2 };
				""", find(selector));
		Map<String, Object> answer = this.driver.executeCdpCommand("Page.captureScreenshot",
				Map.of("format", "webp", "quality", 80, "captureBeyondViewport", true, "clip", area));
		Files.createDirectories(file.getParent());
		Files.write(file, Base64.getDecoder().decode((String) answer.get("data")));
	}

	@Override
	public void close() {
		this.driver.quit();
	}

}
