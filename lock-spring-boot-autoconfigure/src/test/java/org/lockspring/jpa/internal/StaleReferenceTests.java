package org.lockspring.jpa.internal;

import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

import javax.sql.DataSource;

import jakarta.persistence.Column;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToOne;
import jakarta.persistence.PrimaryKeyJoinColumn;
import org.hibernate.annotations.NotFound;
import org.hibernate.annotations.NotFoundAction;
import org.hibernate.annotations.SQLRestriction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** References whose stored value cannot be told from one read of their entity. */
@Tag("extended")
@UsesServer("h2")
@ExtendWith(OutputCaptureExtension.class)
class StaleReferenceTests {

	private EntityManager entities;

	private JdbcTemplate jdbc;

	private LockTemplate locks;

	private TransactionTemplate transactions;

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void aStoredReferenceToAHiddenRowSurvivesALaterUpdate(boolean loaded) {
		inRequest(() -> {
			this.jdbc.update("INSERT INTO draft (id, published) VALUES (1, ?)", loaded);
			Page page = store(() -> {
				Page created = new Page();
				created.draft = loaded ? this.entities.find(Draft.class, 1L)
						: this.entities.getReference(Draft.class, 1L);
				created.footer.note = created.draft;
				if (loaded) {
					created.draft.published = false;
				}
				this.entities.persist(created);
				return created;
			});
			this.jdbc.update("UPDATE page SET views = 1, height = 2");
			this.locks.execute("page", (lease) -> store(() -> page.views++));
			assertThat(this.jdbc.queryForMap("SELECT draft_id, note_id, views, height FROM page").values())
				.containsExactly(1L, 1L, 2, 2);
		});
	}

	@Test
	void aReferenceThatAnotherCallerHasClearedBecomesNull(CapturedOutput output) {
		List<String> warnings = warningsOf(output, () -> {
			Page page = pageWithTargets();
			this.jdbc.update("UPDATE page SET draft_id = NULL, note_id = NULL, image_id = NULL");
			this.jdbc.update("UPDATE image SET deleted = true");
			this.locks.execute("page", (lease) -> true);
			assertThat(Arrays.asList(page.draft, page.footer.note, page.image)).containsOnlyNulls();
		});
		assertThat(warnings).isEmpty();
	}

	@Test
	void aReferenceToARowThatHasBeenDeletedBecomesNullWithAWarning(CapturedOutput output) {
		List<String> warnings = warningsOf(output, () -> {
			Page page = pageWithTargets();
			this.jdbc.update("UPDATE image SET deleted = true");
			this.locks.execute("page", (lease) -> true);
			assertThat(page.image).isNull();
			assertThat(page.draft).isNotNull();
		});
		assertThat(warnings).singleElement().asString().contains("Page#image", "stores null");
	}

	@Test
	void aReferenceThatTheOpenTransactionHasWrittenAsNullStays() {
		inRequest(() -> store(() -> {
			Page page = new Page();
			Seat unnumbered = seatOf(null);
			page.seat = unnumbered;
			this.entities.persist(page);
			this.entities.flush();
			return this.locks.execute("page", (lease) -> assertThat(page.seat).isSameAs(unnumbered));
		}));
	}

	@Test
	void aChangedReferenceByPrimaryKeyIsNoConflict() {
		inRequest(() -> {
			this.jdbc.update("INSERT INTO draft (id, published) VALUES (1, true)");
			Seat seat = seatOf(null);
			assertThat(seat.plan).isNotNull();
			seat.plan = null;
			this.locks.execute("seat", (lease) -> true);
			assertThat(seat.plan).isNull();
		});
	}

	private Page pageWithTargets() {
		this.jdbc.update("INSERT INTO draft (id, published) VALUES (1, true)");
		this.jdbc.update("INSERT INTO image (id, deleted) VALUES (1, false)");
		this.jdbc.update("INSERT INTO page (id, views, height, draft_id, note_id, image_id) VALUES (1, 0, 0, 1, 1, 1)");
		return this.entities.find(Page.class, 1L);
	}

	@ParameterizedTest
	@CsvSource(nullValues = "-", value = { "1, -", "-, 1", "1, 2" })
	void anInverseSideThatAnotherCallerHasChangedBackIsRefused(Long first, Long second) {
		inRequest(() -> {
			Seat seat = seatOf(first);
			store(() -> {
				if (seat.guest != null) {
					seat.guest.seat = null;
					this.entities.flush();
				}
				seat.guest = guest(second);
				if (seat.guest != null) {
					seat.guest.seat = seat;
				}
				return seat;
			});
			this.locks.execute("seat", (lease) -> assertThat(seat.guest).isSameAs(guest(second)));
			this.jdbc.update("UPDATE guest SET seat_id = NULL");
			this.jdbc.update("UPDATE guest SET seat_id = 1 WHERE id = ?", first);
			assertThatExceptionOfType(OptimisticLockingFailureException.class)
				.isThrownBy(() -> this.locks.execute("seat", (lease) -> true))
				.withMessageContaining("Seat#1");
		});
	}

	@ParameterizedTest
	@CsvSource(nullValues = "-", value = { "1, -", "-, 1", "1, 2" })
	void anInverseSideThatOnlyTheCallerHasSetStays(Long first, Long second) {
		inRequest(() -> {
			Seat seat = seatOf(first);
			store(() -> seat.guest = guest(second));
			this.locks.execute("seat", (lease) -> assertThat(seat.guest).isSameAs(guest(second)));
		});
	}

	private Seat seatOf(Long guest) {
		this.jdbc.update("INSERT INTO seat (id) VALUES (1)");
		this.jdbc.update("INSERT INTO guest (id) VALUES (1), (2)");
		this.jdbc.update("UPDATE guest SET seat_id = 1 WHERE id = ?", guest);
		return this.entities.find(Seat.class, 1L);
	}

	private Guest guest(Long id) {
		return (id != null) ? this.entities.find(Guest.class, id) : null;
	}

	private <T> T store(Supplier<T> work) {
		return this.transactions.execute((status) -> work.get());
	}

	private List<String> warningsOf(CapturedOutput output, Runnable request) {
		inRequest(request);
		return output.getAll()
			.lines()
			.filter((line) -> line.contains("WARN") && line.contains("under lock '"))
			.toList();
	}

	/** With one persistence context, as open-in-view has. */
	private void inRequest(Runnable request) {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
					HibernateJpaAutoConfiguration.class, TransactionAutoConfiguration.class,
					LockAutoConfiguration.class, LockFencingAutoConfiguration.class))
			.withPropertyValues(LongTtl.PROPERTY)
			.withBean(PersistenceManagedTypes.class,
					() -> PersistenceManagedTypes
						.of(Stream.of(Page.class, Draft.class, Image.class, Seat.class, Guest.class)
							.map(Class::getName)
							.toArray(String[]::new)))
			.run((context) -> {
				EntityManagerFactory factory = context.getBean(EntityManagerFactory.class);
				this.jdbc = new JdbcTemplate(context.getBean(DataSource.class));
				this.locks = context.getBean(LockTemplate.class);
				this.transactions = context.getBean(TransactionTemplate.class);
				this.jdbc.execute("ALTER TABLE image ADD deleted BOOLEAN");
				this.entities = factory.createEntityManager();
				TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(this.entities));
				try {
					request.run();
				}
				finally {
					TransactionSynchronizationManager.unbindResource(factory);
					this.entities.close();
				}
			});
	}

	@Entity(name = "Page")
	static class Page {

		@Id
		long id = 1;

		int views;

		@ManyToOne
		@NotFound(action = NotFoundAction.IGNORE)
		Draft draft;

		@ManyToOne
		@NotFound(action = NotFoundAction.IGNORE)
		Image image;

		Footer footer = new Footer();

		@ManyToOne
		@JoinColumn(referencedColumnName = "code")
		Seat seat;

	}

	@Embeddable
	static class Footer {

		int height;

		@ManyToOne
		@NotFound(action = NotFoundAction.IGNORE)
		Draft note;

	}

	@Entity(name = "Draft")
	@SQLRestriction("published = true")
	static class Draft {

		@Id
		long id;

		boolean published;

	}

	/** No attribute maps the column that hides it. */
	@Entity(name = "Image")
	@SQLRestriction("deleted = false")
	static class Image {

		@Id
		long id;

	}

	@Entity(name = "Seat")
	static class Seat {

		@Id
		long id;

		@OneToOne(mappedBy = "seat")
		Guest guest;

		@Column(unique = true)
		String code;

		@OneToOne
		@PrimaryKeyJoinColumn
		Draft plan;

	}

	@Entity(name = "Guest")
	static class Guest {

		@Id
		long id;

		@OneToOne
		Seat seat;

	}

}
