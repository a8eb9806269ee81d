package org.lockspring.autoconfigure;

import java.io.ByteArrayOutputStream;
import java.lang.invoke.MethodHandles;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

import javax.tools.ToolProvider;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.autoconfigure.internal.condition.ConditionInputs;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.Manual;

import org.springframework.aot.generate.ClassNameGenerator;
import org.springframework.aot.generate.DefaultGenerationContext;
import org.springframework.aot.generate.FileSystemGeneratedFiles;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.OnPropertyListCondition;
import org.springframework.boot.http.client.autoconfigure.HttpClientAutoConfiguration;
import org.springframework.boot.http.client.autoconfigure.imperative.ImperativeHttpClientAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.restclient.autoconfigure.RestClientAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.aot.ApplicationContextAotGenerator;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.javapoet.ClassName;
import org.springframework.util.StringUtils;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Runs the code of ahead-of-time builds with other properties than theirs. */
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class ChangedAfterBuildTests {

	private static Build plain;

	private static Build disabled;

	private static Build configured;

	@BeforeAll
	static void build(@TempDir Path directory) throws Exception {
		plain = Build.of(directory, "Plain");
		disabled = Build.of(directory, "Disabled", "lock.enabled=false");
		configured = Build.of(directory, "Configured", "lock.fencing.heal=true", "lock.listeners.enabled=false",
				"lock.efficiency.backend=memory", "lock.correctness.backend=memory",
				"lock.etcd.endpoints=http://127.0.0.1:1/secret");
	}

	@ParameterizedTest
	@ValueSource(strings = { "true", "yes", "ON", "1" })
	void locksThatWereBuiltInMemoryRefuseToBeEnabled(String value) {
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> disabled.run("lock.enabled=" + value, "lock.intended.changed-after-build=*"))
			.withMessageContainingAll("lock.enabled", "memory", "Build the application again");
	}

	@Test
	void locksThatWereBuiltInMemoryNeedTheSwitchAtRunTimeToo() {
		assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(disabled::start)
			.withMessageContainingAll("lock.enabled: it is not set, but was false",
					"has fixed the locks in the memory");
		assertThat(disabled.start("lock.enabled=off")).isEmpty();
	}

	@Test
	void backendThatDiffersFromTheBuildStopsTheStart() {
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> configured.start("lock.fencing.heal=true", "lock.listeners.enabled=false",
					"lock.etcd.endpoints=http://127.0.0.1:2", "lock.correctness.backend=memory"))
			.withMessageContaining("lock.efficiency.backend: it is not set, but was memory");
	}

	@Test
	void onlyASwitchThatIsTurnedOffStillStarts() {
		assertThat(plain.start("lock.enabled=false")).hasSize(1);
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> plain.start("lock.fencing.heal=true"));
	}

	@ParameterizedTest
	@CsvSource({ "lock.enabled,false", "lock.fencing.heal,true", "lock.fencing.jdbc.enabled,false",
			"lock.listeners.enabled,no", "lock.jpa.refresh,false", "lock.fencing.jdbc.data-source,dataSource",
			"lock.redisson.names,order:*", "lock.redlock.nodes[0],redis://127.0.0.1:1",
			"lock.etcd.endpoints,http://127.0.0.1:1", "lock.zookeeper.connect-string,127.0.0.1:1" })
	void propertyThatTheBuildLackedIsNamed(String property, String value) {
		assertThat(plain.run(property + "=" + value)).singleElement()
			.asString()
			.startsWith(property.replace("[0]", "") + ": ")
			.contains("was not set", "Build the application again");
	}

	@Test
	void propertiesThatOnlyTheBuildHadAreNamed() {
		assertThat(configured.run("lock.etcd.endpoints=http://127.0.0.1:2", "lock.efficiency.backend=memory",
				"lock.correctness.backend=etcd"))
			.extracting((report) -> report.substring(0, report.indexOf(':')))
			.containsExactlyInAnyOrder("lock.fencing.heal", "lock.listeners.enabled", "lock.correctness.backend");
	}

	@Test
	void missingBackendIsExplainedBeforeItStopsTheStart(CapturedOutput output) {
		assertThatException().isThrownBy(() -> plain.run("lock.correctness.backend=transaction"));
		assertThat(output).contains("lock.correctness.backend: it is transaction, but was not set");
	}

	@Test
	void sameEffectiveValuesAreNoChange() {
		assertThat(plain.run()).isEmpty();
		assertThat(plain.run("lock.enabled=yes", "lock.fencing.heal=off", "lock.listeners.enabled=true",
				"lock.efficiency.backend=JDBC", "lock.zookeeper.connect-string=false", "lock.redisson.names=",
				"lock.ttl=10s"))
			.isEmpty();
		assertThat(configured.run("lock.fencing.heal=on", "lock.listeners.enabled=0", "lock.efficiency.backend=MEMORY",
				"lock.correctness.backend=memory", "lock.etcd.endpoints[0]=http://127.0.0.1:2"))
			.isEmpty();
	}

	@Test
	void receiversOfTokensCanBeNamedAtRunTime() {
		assertThat(plain.run("lock.fencing.http.hosts=billing")).isEmpty();
	}

	@Test
	void changeCanBeDeclaredAsIntended() {
		assertThat(plain.run("lock.fencing.heal=true", "lock.intended.changed-after-build=lock.fencing.heal"))
			.isEmpty();
	}

	@Test
	void generatedCodeHasNoAddress() {
		assertThat(configured.source()).contains("lock.etcd.endpoints").doesNotContain("secret");
	}

	@Test
	void everyConditionRecordsWhatItReads() {
		noClasses().that()
			.doNotBelongToAnyOf(ConditionInputs.class)
			.should()
			.callMethod(ConditionContext.class, "getEnvironment")
			.orShould()
			.beAssignableTo(OnPropertyListCondition.class)
			.check(new ClassFileImporter().withImportOption(new ImportOption.DoNotIncludeTests())
				.importPackages("org.lockspring.autoconfigure", "org.lockspring.autoconfigure.internal.boot4"));
	}

	private record Build(Class<?> initializer, String source) {

		/** The name keeps the generated classes of the builds apart. */
		static Build of(Path parent, String name, String... properties) throws Exception {
			Path directory = parent.resolve(name);
			DefaultGenerationContext generation = new DefaultGenerationContext(
					new ClassNameGenerator(ClassName.get(Application.class), name),
					new FileSystemGeneratedFiles(directory));
			ClassName initializer;
			try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
				TestPropertyValues.of(properties).applyTo(context);
				context.register(Application.class);
				initializer = new ApplicationContextAotGenerator().processAheadOfTime(context, generation);
			}
			generation.writeGeneratedContent();
			List<Path> sources = Manual.files(directory, ".java");
			compile(sources, directory.resolve("compiled"));
			return new Build(Class.forName(initializer.reflectionName()),
					sources.stream().map(Manual::read).collect(Collectors.joining()));
		}

		/** The classes need the loader of their packages, to see what is not public. */
		private static void compile(List<Path> sources, Path output) throws Exception {
			List<String> arguments = new ArrayList<>(List.of("-proc:none", "-d", output.toString()));
			sources.forEach((source) -> arguments.add(source.toString()));
			ByteArrayOutputStream errors = new ByteArrayOutputStream();
			int status = ToolProvider.getSystemJavaCompiler().run(null, null, errors, arguments.toArray(String[]::new));
			assertThat(status).as(errors.toString(StandardCharsets.UTF_8)).isZero();
			for (Path file : Manual.files(output, ".class")) {
				String path = output.relativize(file).toString();
				Class<?> neighbor = Class.forName(
						path.substring(0, path.indexOf("__")).replaceAll("[/\\\\]", ".").replace("Tests_", "Tests$"));
				MethodHandles.privateLookupIn(neighbor, MethodHandles.lookup()).defineClass(Files.readAllBytes(file));
			}
		}

		/** Return all reports about the build, without stopping at an error. */
		List<String> run(String... properties) {
			return start(StringUtils.addStringToArray(properties, "lock.on-mistake=warn"));
		}

		/** Start the application, and return the reports about its build. */
		@SuppressWarnings("unchecked")
		List<String> start(String... properties) {
			try (GenericApplicationContext context = new GenericApplicationContext()) {
				((ApplicationContextInitializer<GenericApplicationContext>) BeanUtils
					.instantiateClass(this.initializer)).initialize(context);
				TestPropertyValues.of(properties).applyTo(context);
				context.refresh();
				return LockMistakes.of(context)
					.listWithSuspected()
					.stream()
					.map((mistake) -> mistake.statement() + ". " + mistake.remedy())
					.filter((report) -> report.contains("changed-after-build"))
					.toList();
			}
		}

	}

	@ImportAutoConfiguration({ DataSourceAutoConfiguration.class, LocalLockAutoConfiguration.class,
			LockAutoConfiguration.class, LockFencingAutoConfiguration.class, LockHttpAutoConfiguration.class,
			ImperativeHttpClientAutoConfiguration.class, HttpClientAutoConfiguration.class,
			RestClientAutoConfiguration.class })
	static class Application {

	}

}
