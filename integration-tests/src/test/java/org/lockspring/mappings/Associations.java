package org.lockspring.mappings;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

import jakarta.persistence.CascadeType;
import jakarta.persistence.Column;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Entity;
import jakarta.persistence.FetchType;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.OneToOne;
import jakarta.persistence.Version;
import org.hibernate.FlushMode;
import org.hibernate.Session;
import org.hibernate.annotations.Any;
import org.hibernate.annotations.AnyDiscriminatorValue;
import org.hibernate.annotations.AnyKeyJavaClass;
import org.hibernate.annotations.Filter;
import org.hibernate.annotations.FilterDef;
import org.hibernate.annotations.NotFound;
import org.hibernate.annotations.NotFoundAction;
import org.hibernate.annotations.SQLRestriction;
import org.hibernate.jpa.HibernateHints;

/** Entities whose associations are more than a foreign key. */
final class Associations {

	private Associations() {
	}

	@Entity(name = "line")
	static class Line {

		@Id
		@GeneratedValue(strategy = GenerationType.IDENTITY)
		Long id;

		int amount;

	}

	/** Hibernate adds a hidden attribute to its lines, and inserts them at once. */
	@Entity(name = "invoice")
	static class Invoice extends Sample.Numbered {

		@Version
		int version;

		@OneToMany(cascade = CascadeType.ALL, fetch = FetchType.EAGER)
		@JoinColumn(name = "invoice_id", nullable = false)
		Set<Line> lines = new HashSet<>();

		@Override
		public int amount() {
			return this.lines.stream().mapToInt((line) -> line.amount).sum();
		}

		@Override
		public void amount(Session session, int amount) {
			Line line = new Line();
			line.amount = amount;
			this.lines.add(line);
			if (session.contains(this)) {
				session.persist(line);
			}
		}

		@Override
		public String describe() {
			return amount() + " in version " + this.version;
		}

	}

	@Entity(name = "player")
	static class Player {

		@Id
		@GeneratedValue
		Long id;

		boolean active;

	}

	@Entity(name = "team")
	@FilterDef(name = "active", autoEnabled = true)
	static class Team extends Sample.Plain {

		@OneToMany(fetch = FetchType.EAGER)
		@JoinColumn(name = "team_id")
		@Filter(name = "active", condition = "active = true")
		Set<Player> players = new HashSet<>();

		@Override
		public void create(Session session, long id) {
			Player player = new Player();
			player.active = true;
			session.persist(player);
			this.players.add(player);
			super.create(session, id);
			session.flush();
			session.createNativeMutationQuery("INSERT INTO player (id, active, team_id) VALUES (?2, false, ?1)")
				.setParameter(1, id)
				.setParameter(2, -id)
				.executeUpdate();
		}

		@Override
		public String describe() {
			return amount() + " with " + this.players.size();
		}

	}

	@Embeddable
	static class Labels {

		@ElementCollection(fetch = FetchType.EAGER)
		@Filter(name = "active", condition = "names <> 'retired'")
		Set<String> names = new HashSet<>(Set.of("current"));

	}

	@Entity(name = "product")
	static class Product extends Sample.Plain {

		Labels labels = new Labels();

		@Override
		public void create(Session session, long id) {
			super.create(session, id);
			session.flush();
			session.createNativeMutationQuery("INSERT INTO product_names (product_id, names) VALUES (?1, 'retired')")
				.setParameter(1, id)
				.executeUpdate();
		}

		/** Unlike {@code find}, a query applies the filter inside an embeddable. */
		@Override
		public Sample find(Session session, long id) {
			return session.createQuery("from product where id = ?1", Product.class)
				.setParameter(1, id)
				.setHint(HibernateHints.HINT_FLUSH_MODE, FlushMode.MANUAL)
				.uniqueResult();
		}

		@Override
		public String describe() {
			return amount() + " with " + this.labels.names.size();
		}

	}

	@Entity(name = "archived")
	@SQLRestriction("amount < 0")
	static class Archived extends Sample.Plain {

	}

	/** Its reference is read as null, but only by an eager load. */
	@Entity(name = "dangling")
	static class Dangling extends Sample.Plain {

		@ManyToOne
		@NotFound(action = NotFoundAction.IGNORE)
		Archived target;

		@Override
		public void create(Session session, long id) {
			this.target = new Archived();
			this.target.create(session, id);
			super.create(session, id);
		}

	}

	@Entity(name = "target")
	static class Target extends Sample.Plain {

		@OneToOne(mappedBy = "link.target")
		Linked linked;

		private static final AtomicLong ids = new AtomicLong();

		static Target of(Session session, int amount, Linked linked) {
			Target target = new Target();
			target.id = ids.incrementAndGet();
			target.amount = amount;
			target.linked = linked;
			session.persist(target);
			return target;
		}

	}

	@Entity(name = "with_any")
	static class WithAny extends Sample.Numbered {

		@Any
		@AnyKeyJavaClass(Long.class)
		@AnyDiscriminatorValue(discriminator = "T", entity = Target.class)
		@Column(name = "target_type")
		@JoinColumn(name = "target_id")
		Sample target;

		@Override
		public int amount() {
			return this.target.amount();
		}

		@Override
		public void amount(Session session, int amount) {
			this.target = Target.of(session, amount, null);
		}

	}

	@Embeddable
	static class Link {

		@OneToOne
		Target target;

	}

	/** The owning side of a one-to-one is in an embeddable. */
	@Entity(name = "linked")
	static class Linked extends Sample.Numbered {

		Link link = new Link();

		@Override
		public int amount() {
			return this.link.target.amount();
		}

		@Override
		public void amount(Session session, int amount) {
			if (this.link.target != null) {
				this.link.target.linked = null;
			}
			this.link.target = Target.of(session, amount, this);
		}

		@Override
		public void delete(Session session) {
			this.link.target.linked = null;
			session.remove(this);
		}

	}

}
