package org.lockspring.autoconfigure.internal.check;

import java.io.IOException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.asm.ClassReader;
import org.springframework.asm.Type;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.NativeDetector;
import org.springframework.core.io.ClassPathResource;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * Searches the application's class files for code that gets a fencing token, and so may
 * check it without a guard. It reads the classes of the beans, and those that they refer
 * to within their jar or their organization's packages.
 */
final class TokenReaders {

	private static final Log logger = LogFactory.getLog(TokenReaders.class);

	/** The descriptor of each method that returns a token names its class. */
	private static final Pattern TOKEN_USE = Pattern.compile("org/lockspring/(\\w+/)?(FencingToken|FencingTokenHeader"
			+ "|FencedDocuments|FencedRequestFactory|ReactiveFencedConnector)(?![A-Za-z])");

	private static final int CONSTANT_CLASS = 7;

	private final ConfigurableListableBeanFactory beanFactory;

	private final String library;

	private final Set<String> seen = new HashSet<>();

	private final Deque<String> unread = new ArrayDeque<>();

	TokenReaders(ConfigurableListableBeanFactory beanFactory) {
		this.beanFactory = beanFactory;
		this.library = jar(Type.getInternalName(TokenReaders.class));
	}

	/** Return {@code true} in doubt, as in a native image, which has no class files. */
	boolean mayExist() {
		try {
			return NativeDetector.inNativeImage() || search();
		}
		catch (IOException | RuntimeException ex) {
			logger.debug("It is not known whether the application reads its fencing tokens", ex);
			return true;
		}
	}

	private boolean search() throws IOException {
		for (String bean : this.beanFactory.getBeanNamesForType(Object.class, true, false)) {
			Class<?> type = AutoProxyUtils.determineTargetClass(this.beanFactory, bean);
			if (type != null) {
				add(Type.getInternalName(ClassUtils.getUserClass(type)));
			}
		}
		while (!this.unread.isEmpty()) {
			if (readsTokens(this.unread.remove())) {
				return true;
			}
		}
		return false;
	}

	private void add(String type) {
		if (!type.startsWith("java/") && !type.startsWith("org/springframework/") && this.seen.add(type)) {
			this.unread.add(type);
		}
	}

	private boolean readsTokens(String type) throws IOException {
		String jar = jar(type);
		if (jar.isEmpty() || (jar.equals(this.library) && type.startsWith("org/lockspring/"))) {
			return false;
		}
		byte[] file = new ClassPathResource(type + ".class", this.beanFactory.getBeanClassLoader())
			.getContentAsByteArray();
		if (TOKEN_USE.matcher(new String(file, StandardCharsets.ISO_8859_1)).find()) {
			return true;
		}
		references(file).stream()
			.filter((other) -> !this.seen.contains(other))
			.filter((other) -> organization(other).equals(organization(type)) || jar(other).equals(jar))
			.forEach(this::add);
		return false;
	}

	private static List<String> references(byte[] file) {
		ClassReader reader = new ClassReader(file);
		char[] buffer = new char[reader.getMaxStringLength()];
		return IntStream.range(1, reader.getItemCount())
			.map(reader::getItem)
			.filter((offset) -> offset > 0 && reader.readByte(offset - 1) == CONSTANT_CLASS)
			.mapToObj((offset) -> reader.readUTF8(offset, buffer))
			.toList();
	}

	private static List<String> organization(String type) {
		return Stream.of(type.split("/", 3)).limit(2).toList();
	}

	/** Return the jar or the directory of a class; empty if it is generated. */
	private String jar(String type) {
		ClassLoader loader = this.beanFactory.getBeanClassLoader();
		URL file = (loader != null) ? loader.getResource(type + ".class") : null;
		if (file == null) {
			return "";
		}
		String location = file.toString();
		// By segments, because the URL encodes the name
		for (int i = 0; i <= StringUtils.countOccurrencesOf(type, "/"); i++) {
			location = location.substring(0, location.lastIndexOf('/'));
		}
		return location;
	}

}
