package org.lockspring.core;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.stream.Stream;

import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * Loads the engine and its state machine once more, with a {@link PlantedDefect}. The
 * changed classes are compiled into memory.
 */
final class DefectiveClasses extends ClassLoader {

	private static final String ENGINE = "org.lockspring.core";

	private static final JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();

	/** Shared, since it keeps the contents of the JDK and of libraries. */
	private static final StandardJavaFileManager libraries = compiler.getStandardFileManager(null, null, null);

	private final Map<String, ByteArrayOutputStream> compiled = new HashMap<>();

	DefectiveClasses(PlantedDefect defect) throws IOException {
		super(DefectiveClasses.class.getClassLoader());
		Map<Path, String> sources = new HashMap<>();
		for (String type : defect.types()) {
			Path file = file(type);
			sources.put(file, Files.readString(file));
		}
		defect.plantIn(sources);
		List<JavaFileObject> changed = sources.keySet()
			.stream()
			.map((file) -> source(file, sources.get(file)))
			.toList();
		if (!compiler.getTask(null, new Output(libraries), null, List.of("-proc:none", "-nowarn"), null, changed)
			.call()) {
			throw new IllegalStateException(defect + " does not compile");
		}
	}

	private static Path file(String type) throws IOException {
		try (Stream<Path> files = Files.walk(Path.of("src/main/java", ENGINE.replace('.', '/')))) {
			return files.filter((file) -> file.endsWith(type + ".java"))
				.findFirst()
				.orElseThrow(() -> new IllegalStateException("There is no type " + type));
		}
	}

	private static JavaFileObject source(Path file, String text) {
		return new SimpleJavaFileObject(file.toUri(), JavaFileObject.Kind.SOURCE) {
			@Override
			public CharSequence getCharContent(boolean ignoreEncodingErrors) {
				return text;
			}
		};
	}

	/** Return {@link LockSimulation#run} with the defect. */
	@SuppressWarnings("unchecked")
	LongFunction<Optional<String>> simulation() throws ReflectiveOperationException {
		var constructor = loadClass(LockSimulation.Runner.class.getName()).getDeclaredConstructor();
		constructor.setAccessible(true);
		return (LongFunction<Optional<String>>) constructor.newInstance();
	}

	@Override
	protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
		if (!name.startsWith(ENGINE + ".")) {
			return super.loadClass(name, resolve);
		}
		synchronized (getClassLoadingLock(name)) {
			Class<?> loaded = findLoadedClass(name);
			return (loaded != null) ? loaded : findClass(name);
		}
	}

	@Override
	protected Class<?> findClass(String name) throws ClassNotFoundException {
		try (InputStream unchanged = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
			ByteArrayOutputStream changed = this.compiled.get(name);
			byte[] bytes = (changed != null) ? changed.toByteArray() : unchanged.readAllBytes();
			return defineClass(name, bytes, 0, bytes.length);
		}
		catch (IOException ex) {
			throw new ClassNotFoundException(name, ex);
		}
	}

	/** Keeps compiled classes in memory. */
	private final class Output extends ForwardingJavaFileManager<JavaFileManager> {

		Output(JavaFileManager files) {
			super(files);
		}

		@Override
		public JavaFileObject getJavaFileForOutput(Location location, String className, JavaFileObject.Kind kind,
				FileObject sibling) {
			return new SimpleJavaFileObject(URI.create("memory:///" + className), kind) {
				@Override
				public OutputStream openOutputStream() {
					return DefectiveClasses.this.compiled.computeIfAbsent(className,
							(name) -> new ByteArrayOutputStream());
				}
			};
		}

	}

}
