package org.lockspring.carts;

import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

import jakarta.persistence.AttributeConverter;
import jakarta.persistence.Cacheable;
import jakarta.persistence.CascadeType;
import jakarta.persistence.Convert;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Entity;
import jakarta.persistence.FetchType;
import jakarta.persistence.Id;
import jakarta.persistence.Inheritance;
import jakarta.persistence.InheritanceType;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.ManyToMany;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.MappedSuperclass;
import jakarta.persistence.OneToMany;
import jakarta.persistence.OneToOne;
import jakarta.persistence.OrderColumn;
import jakarta.persistence.PostLoad;
import jakarta.persistence.Transient;
import jakarta.persistence.Version;
import org.hibernate.annotations.FilterDef;
import org.hibernate.annotations.Immutable;
import org.hibernate.annotations.ParamDef;
import org.hibernate.annotations.SQLRestriction;

/** A JPA model with every kind of mapping, in a package that no other test scans. */
public final class Carts {

	/** The initial rows of each table, in the order of the foreign keys. */
	public static final List<String> ROWS = List.of("buyer (id, amount, version) VALUES (1, 1, 0)",
			"buyer_notes (buyer_id, notes) VALUES (1, 'n1'), (1, 'n2')", "country (id, amount) VALUES (1, 1)",
			"payment (id, amount) VALUES (1, 1)", "card (id) VALUES (1)", "label (id, amount) VALUES (1, 1), (2, 1)",
			"cart (id, amount, cents, options, buyer_id, payment_id, country_id) VALUES (1, 1, 1, 1, 1, 1, 1)",
			"item (id, amount, cart_id) VALUES (1, 1, 1), (2, 1, 1)", "visit (id, amount, cart_id) VALUES (1, 1, 1)",
			"coupon (id, amount, cart_id) VALUES (1, 1, 1)", "cart_labels (carts_id, labels_id) VALUES (1, 1), (1, 2)",
			"cart_tags (cart_id, tags) VALUES (1, 'n1'), (1, 'n2')",
			"cart_fees (cart_id, fees_order, cents) VALUES (1, 0, 1), (1, 1, 2)",
			"cart_prices (cart_id, prices_key, cents) VALUES (1, 'n1', 1), (1, 'n2', 2)");

	/** Another cart with rows of its own, whose ids are 5. */
	public static final List<String> NEIGHBOR = List.of("buyer (id, amount, version) VALUES (5, 5, 0)",
			"buyer_notes (buyer_id, notes) VALUES (5, 'n5')", "label (id, amount) VALUES (5, 5)",
			"cart (id, amount, cents, options, buyer_id) VALUES (5, 5, 5, 5, 5)",
			"item (id, amount, cart_id) VALUES (5, 5, 5)", "visit (id, amount, cart_id) VALUES (5, 5, 5)",
			"cart_labels (carts_id, labels_id) VALUES (5, 5), (5, 2)", "cart_tags (cart_id, tags) VALUES (5, 'n5')",
			"cart_fees (cart_id, fees_order, cents) VALUES (5, 0, 5)");

	/** Counts the calls of {@code @PostLoad} methods. */
	public static final AtomicInteger loads = new AtomicInteger();

	private Carts() {
	}

	/** An entity or a value with a number that programs change. */
	public interface Counted {

		int amount();

		void amount(int amount);

	}

	@MappedSuperclass
	public abstract static class Row implements Counted {

		@Id
		long id;

		int amount;

		Instant changed;

		BigDecimal tax;

		@Transient
		int derived;

		@Transient
		public Runnable onLoad = () -> {
		};

		@PostLoad
		void loaded() {
			this.onLoad.run();
			loads.incrementAndGet();
			this.derived = this.amount;
		}

		public long id() {
			return this.id;
		}

		@Override
		public int amount() {
			return this.amount;
		}

		@Override
		public void amount(int amount) {
			this.amount = amount;
			this.derived = amount;
			// The columns round both values
			this.changed = Instant.ofEpochSecond(1_700_000_000L + amount, 123_456_789);
			this.tax = BigDecimal.valueOf(amount * 1001L, 3);
		}

		@Override
		public String toString() {
			return "#%d=%d/%d".formatted(this.id, this.amount, this.derived);
		}

	}

	@Entity(name = "cart")
	@FilterDef(name = "from", parameters = @ParamDef(name = "id", type = Long.class))
	public static class Cart extends Row {

		@OneToMany(mappedBy = "cart", cascade = CascadeType.ALL, orphanRemoval = true)
		@org.hibernate.annotations.Filter(name = "from", condition = "id >= :id")
		public List<Item> items = new ArrayList<>();

		@OneToMany(cascade = CascadeType.ALL, fetch = FetchType.EAGER)
		@JoinColumn(name = "cart_id")
		Set<Visit> visits = new HashSet<>();

		@ManyToMany(cascade = CascadeType.PERSIST)
		public Set<Label> labels = new HashSet<>();

		@OneToOne(mappedBy = "cart", cascade = CascadeType.ALL)
		Coupon coupon;

		@ManyToOne(fetch = FetchType.LAZY, cascade = CascadeType.PERSIST)
		Buyer buyer;

		@OneToOne(fetch = FetchType.LAZY, cascade = CascadeType.ALL, orphanRemoval = true)
		Payment payment;

		@ManyToOne(cascade = CascadeType.PERSIST)
		Country country;

		@ElementCollection
		Set<String> tags = new HashSet<>();

		@ElementCollection
		@OrderColumn
		List<Price> fees = new ArrayList<>();

		@ElementCollection
		Map<String, Price> prices = new HashMap<>();

		Price total;

		@Convert(converter = OptionsConverter.class)
		Options options;

	}

	@Entity(name = "item")
	@SQLRestriction("amount >= 0")
	public static class Item extends Row {

		@ManyToOne(fetch = FetchType.LAZY, cascade = CascadeType.PERSIST)
		public Cart cart;

	}

	@Entity(name = "visit")
	public static class Visit extends Row {

	}

	@Entity(name = "label")
	public static class Label extends Row {

		@ManyToMany(mappedBy = "labels", cascade = CascadeType.PERSIST)
		public List<Cart> carts = new ArrayList<>();

	}

	@Entity(name = "coupon")
	public static class Coupon extends Row {

		@OneToOne(cascade = CascadeType.PERSIST)
		Cart cart;

	}

	@Cacheable
	@Entity(name = "buyer")
	public static class Buyer extends Row {

		@Version
		Integer version;

		public Profile profile = new Profile();

	}

	@Embeddable
	public static class Profile {

		public String nickname;

		@ElementCollection
		public List<String> notes = new ArrayList<>();

	}

	@Entity(name = "payment")
	@Inheritance(strategy = InheritanceType.JOINED)
	public static class Payment extends Row {

	}

	@Entity(name = "card")
	public static class Card extends Payment {

	}

	@Immutable
	@Entity(name = "country")
	public static class Country extends Row {

	}

	@Embeddable
	public static class Price implements Counted {

		Integer cents;

		@Override
		public int amount() {
			return this.cents;
		}

		@Override
		public void amount(int amount) {
			this.cents = amount;
		}

		@Override
		public String toString() {
			return "cents " + this.cents;
		}

	}

	/** A mutable value in one column. */
	public static final class Options implements Counted {

		private int flags;

		@Override
		public int amount() {
			return this.flags;
		}

		@Override
		public void amount(int amount) {
			this.flags = amount;
		}

		@Override
		public boolean equals(Object other) {
			return other instanceof Options options && options.flags == this.flags;
		}

		@Override
		public int hashCode() {
			return this.flags;
		}

		@Override
		public String toString() {
			return "flags " + this.flags;
		}

	}

	static class OptionsConverter implements AttributeConverter<Options, Integer> {

		@Override
		public Integer convertToDatabaseColumn(Options options) {
			return (options != null) ? options.amount() : null;
		}

		@Override
		public Options convertToEntityAttribute(Integer column) {
			if (column == null) {
				return null;
			}
			Options options = new Options();
			options.amount(column);
			return options;
		}

	}

}
