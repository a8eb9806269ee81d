package org.lockspring.autoconfigure.internal.check;

import java.io.IOException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;

import org.apache.commons.logging.LogFactory;

import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.core.convert.ConversionException;
import org.springframework.core.io.UrlResource;
import org.springframework.util.ClassUtils;

/**
 * A property under {@code lock}, as the configuration metadata describes it. The build
 * generates the metadata, so it includes every property, whether or not its
 * auto-configuration is active.
 *
 * @param type the name of its type, with type arguments
 */
record KnownProperty(ConfigurationPropertyName name, String type) {

	private static final Pattern ENTRY_START = Pattern.compile("(?=\"name\":)");

	/** The value of a placeholder is not known here. */
	private static final Pattern WEAKENING = Pattern.compile("(?i)false|off|no|0|warn|ignore|run|memory|.*\\$\\{.*");

	/**
	 * Read the metadata in the library's jar.
	 * @return no properties if it is missing, as in a native image
	 */
	static List<KnownProperty> all() {
		URL self = KnownProperty.class.getResource("KnownProperty.class");
		String path = ClassUtils.convertClassNameToResourcePath(KnownProperty.class.getName()) + ".class";
		if (self == null || !self.toString().endsWith(path)) {
			return List.of();
		}
		// Every starter has a resource of this name
		String metadata = self.toString().replace(path, "META-INF/spring-configuration-metadata.json");
		try {
			return parse(new UrlResource(metadata).getContentAsString(StandardCharsets.UTF_8));
		}
		catch (IOException ex) {
			LogFactory.getLog(KnownProperty.class).debug("The properties are not checked for mistakes", ex);
			return List.of();
		}
	}

	/** An application may have no JSON library, and the file has a fixed form. */
	private static List<KnownProperty> parse(String metadata) {
		int start = metadata.indexOf("\"properties\":");
		int end = metadata.indexOf("\"hints\":");
		if (start < 0 || end < start) {
			return List.of();
		}
		return ENTRY_START.splitAsStream(metadata.substring(start, end))
			.filter((entry) -> field(entry, "name").startsWith("lock."))
			.map((entry) -> new KnownProperty(ConfigurationPropertyName.adapt(field(entry, "name"), '.'),
					field(entry, "type")))
			.toList();
	}

	private static String field(String entry, String name) {
		String key = "\"" + name + "\": \"";
		int start = entry.indexOf(key);
		return (start < 0) ? "" : entry.substring(start + key.length(), entry.indexOf('"', start + key.length()));
	}

	boolean isNumber() {
		return this.type.equals(Integer.class.getName());
	}

	boolean isDuration() {
		return this.type.equals(Duration.class.getName());
	}

	/** Return whether it is a list or a map, so that any name below it is valid. */
	boolean hasElements() {
		return this.type.startsWith("java.util.") && this.type.contains("<");
	}

	boolean isEnum() {
		return resolve().isEnum();
	}

	/** Return whether a value could be meant for this property. */
	boolean accepts(Object value) {
		try {
			return ApplicationConversionService.getSharedInstance().convert(value.toString(), resolve()) != null;
		}
		catch (ConversionException ex) {
			// The value of a placeholder is not known here
			return value.toString().contains("${");
		}
	}

	/**
	 * Return whether a value could turn a protection off, or move the locks to memory.
	 */
	boolean mayWeaken(Object value) {
		String last = this.name.getLastElement(Form.DASHED);
		return last.equals("enabled") || last.equals("bootstrap")
				|| ((isEnum() || resolve() == Boolean.class) && WEAKENING.matcher(value.toString().strip()).matches());
	}

	private Class<?> resolve() {
		ClassLoader loader = KnownProperty.class.getClassLoader();
		return (!hasElements() && !this.type.isEmpty() && ClassUtils.isPresent(this.type, loader))
				? ClassUtils.resolveClassName(this.type, loader) : String.class;
	}

}
