package org.lockspring.laws;

import java.util.List;
import java.util.function.Consumer;

import org.hibernate.ReplicationMode;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.mappings.Kind;
import org.lockspring.mappings.Sample;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.dao.OptimisticLockingFailureException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** The laws for entities with unusual mappings. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ExtendWith(OutputCaptureExtension.class)
abstract class MappingLawsContract {

	private final Database database;

	private final MappingPrograms programs;

	MappingLawsContract(Database database) {
		this.database = database;
		this.programs = new MappingPrograms(database);
	}

	@AfterAll
	void close() {
		this.programs.close();
	}

	@Test
	void generatedProgramsKeepTheLaws() {
		assertThat(new ProgramSearch<>(this.programs).assertLawsHold(this.database, 200)).containsKeys("transparent",
				"serial", "refused", "left alone");
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			DERIVED_ID: CHANGE [ FLUSH ]                               | transparent
			INTERCEPTOR: [ READ CHANGE ]                               | transparent
			LOAD_LISTENER: [ READ CHANGE ]                             | transparent
			UNREADABLE OUTER: CHANGE [ READ ]                          | refused: unverified entity
			UNREADABLE OUTER: [ READ ]                                 | transparent
			UNREADABLE OUTER CORRECTNESS: CHANGE [ READ ]              | refused: unverified entity
			BACK_REFERENCE PERSISTED: [ READ ]                         | transparent
			BACK_REFERENCE OUTER: CHANGE [ ]                           | transparent
			CONVERTED_RECORD: CHANGE [ READ ]                          | transparent
			LARGE_TEXT: LOCK [ READ ]                                  | transparent
			FILTERED: [ READ ]                                         | transparent
			FILTERED_PART: [ READ ]                                    | transparent
			LAZY_ATTRIBUTES: [ READ ]                                  | transparent
			ACCESSORS OUTER: [ READ ]                                  | transparent
			READ_ONLY_PART PERSISTED OUTER: CHANGE [ READ ]            | transparent
			READ_ONLY_PART PERSISTED: CHANGE [ READ ]                  | transparent
			DANGLING: CHANGE [ READ ]                                  | transparent
			DANGLING PERSISTED OPEN_IN_VIEW: CHANGE [ READ ]           | transparent
			EMBEDDED_ONE_TO_ONE: CHANGE FLUSH CHANGE [ READ ]          | transparent
			UNMAPPED_DELETION: RIVAL_DELETE [ DELETE ]                 | serial
			SOFT_DELETE: RIVAL_DELETE [ DELETE ]                       | serial
			CUSTOM_LOADER: RIVAL_DELETE [ DELETE ]                     | serial
			ANY: RIVAL_DELETE [ READ ]                                 | serial
			IMMUTABLE: RIVAL_CHANGE [ READ ]                           | serial
			BLOB: RIVAL_CHANGE [ CHANGE ]                              | refused: unverified entity
			BLOB CORRECTNESS: RIVAL_CHANGE [ CHANGE ]                  | refused: unverified entity
			BLOB CORRECTNESS: RIVAL_CHANGE [ READ ]                    | serial
			COMPUTED: RIVAL_CHANGE [ READ ]                            | serial
			UNMAPPED_DELETION: CHANGE RIVAL_DELETE [ ]                 | refused
			BACK_REFERENCE: CHANGE RIVAL_DELETE [ ]                    | refused
			MAPPED_DELETION: RIVAL_DELETE [ DELETE ]                   | refused
			INTERCEPTOR: RIVAL_CHANGE [ READ ]                         | left alone
			""")
	void programHasItsVerdict(String program, String verdict) {
		assertThat(this.programs.check(program)).isEqualTo(Verdict.holds(verdict));
	}

	@ParameterizedTest
	@EnumSource(mode = EnumSource.Mode.EXCLUDE,
			names = { "BLOB", "CUSTOM_LOADER", "UNREADABLE", "INTERCEPTOR", "LOAD_LISTENER" })
	void ordinaryMappingIsRefreshed(Kind kind) {
		assertThat(this.programs.check(kind + " CORRECTNESS: RIVAL_CHANGE [ READ CHANGE ]"))
			.isEqualTo(Verdict.holds("serial"));
	}

	/** Each warning is logged once, so this needs new applications. */
	@Test
	void onlyWhatIsLeftAloneIsReportedOnceUnderCorrectness(CapturedOutput output) {
		try (MappingPrograms fresh = new MappingPrograms(this.database)) {
			for (Kind kind : Kind.values()) {
				fresh.check(kind + " EFFICIENCY: RIVAL_CHANGE [ READ ]");
			}
			assertThat(output).doesNotContain("may be stale");
			for (Kind kind : Kind.values()) {
				fresh.check(kind + " CORRECTNESS: RIVAL_CHANGE [ READ ]");
				fresh.check(kind + " CORRECTNESS PERSISTED: CHANGE [ READ ]");
			}
			List<String> warnings = output.getAll()
				.lines()
				.filter((line) -> line.matches(".* WARN .*may be stale.*under lock '.*"))
				.toList();
			assertThat(warnings).allMatch((line) -> line.contains("load it only under the lock, or add @Version"))
				.satisfiesExactly((line) -> assertThat(line).contains("WithBlob", "'content' cannot be compared"),
						(line) -> assertThat(line).contains("WithLoader", "its custom loader"),
						(line) -> assertThat(line).contains("Unreadable").containsIgnoringCase("no_such_function"),
						(line) -> assertThat(line).contains("Encoded", Kind.Decoder.class.getName()),
						(line) -> assertThat(line).contains("Encoded", Kind.class.getName()));
		}
	}

	@Test
	void changeThroughAReferenceToASoftDeletedRowIsRefused() {
		EntityApplication application = this.programs.application(Kind.UNMAPPED_DELETION);
		List<Consumer<Sample>> writes = List.of((voucher) -> voucher.delete(application.session()),
				(voucher) -> voucher.amount(application.session(), 2));
		for (Consumer<Sample> write : writes) {
			withEntity(application, Kind.UNMAPPED_DELETION, (voucher) -> {
				application.jdbc().update("UPDATE voucher SET deleted = true");
				assertThatExceptionOfType(OptimisticLockingFailureException.class)
					.isThrownBy(() -> application.methods().correctnessRequired(() -> write.accept(voucher)))
					.withMessageContaining("after the deletion of its row");
			});
		}
	}

	@Test
	void entityThatTheInterceptorDoesNotChangeIsRefreshed(CapturedOutput output) {
		EntityApplication application = this.programs.application(Kind.INTERCEPTOR);
		withEntity(application, Kind.BACK_REFERENCE, (invoice) -> {
			application.methods().correctnessRequired(() -> assertThat(invoice.amount()).isOne());
			application.jdbc().update("UPDATE invoice SET version = 7");
			application.methods().correctnessRequired(() -> assertThat(invoice.describe()).isEqualTo("1 in version 7"));
		});
		assertThat(output).doesNotContain("may be stale");
	}

	@Test
	void changeOfAReadOnlyEntityStaysWhileItsVersionDoes() {
		EntityApplication application = this.programs.application(Kind.VERSIONED);
		withEntity(application, Kind.VERSIONED, (sample) -> {
			application.session().setReadOnly(sample, true);
			sample.amount(application.session(), 2);
			application.methods().efficiency(() -> assertThat(sample.amount()).isEqualTo(2));
			application.jdbc().update("UPDATE versioned SET amount = 3, version = version + 1");
			application.methods().efficiency(() -> assertThat(sample.amount()).isEqualTo(3));
		});
	}

	@Test
	@SuppressWarnings({ "deprecation", "removal" }) // on Hibernate 6, update does the
													// same
	void entityThatWasAttachedWithoutAReadKeepsItsChange() {
		EntityApplication application = this.programs.application(Kind.CONVERTED_RECORD);
		withEntity(application, Kind.CONVERTED_RECORD, (sample) -> {
			application.session().clear();
			sample.amount(application.session(), 77);
			application.methods().required(() -> {
				application.session().replicate(sample, ReplicationMode.OVERWRITE);
				application.methods().unrelated();
			});
			assertThat(application.jdbc().queryForList("SELECT money FROM converted", Integer.class)).contains(77);
		});
	}

	static void withEntity(EntityApplication application, Kind kind, Consumer<Sample> request) {
		application.inView(() -> {
			Sample sample = kind.instantiate();
			application.methods()
				.required(() -> sample.create(application.session(), MappingRun.ids.incrementAndGet()));
			request.accept(sample);
		});
	}

}
