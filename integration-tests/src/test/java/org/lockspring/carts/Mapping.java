package org.lockspring.carts;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import org.hibernate.Hibernate;
import org.lockspring.carts.Carts.Buyer;
import org.lockspring.carts.Carts.Card;
import org.lockspring.carts.Carts.Cart;
import org.lockspring.carts.Carts.Counted;
import org.lockspring.carts.Carts.Country;
import org.lockspring.carts.Carts.Coupon;
import org.lockspring.carts.Carts.Item;
import org.lockspring.carts.Carts.Label;
import org.lockspring.carts.Carts.Options;
import org.lockspring.carts.Carts.Price;
import org.lockspring.carts.Carts.Row;
import org.lockspring.carts.Carts.Visit;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.DirectFieldAccessor;

/**
 * An attribute of {@link Carts}, and what a program can do with it. Changes maintain both
 * sides of an association.
 */
public enum Mapping {

	ONE_TO_MANY(Cart.class, "items", Item.class, "cart"),

	EAGER_ONE_TO_MANY(Cart.class, "visits", Visit.class, null),

	MANY_TO_ONE(Item.class, "cart", Cart.class, "items"),

	MANY_TO_MANY(Cart.class, "labels", Label.class, "carts"),

	INVERSE_MANY_TO_MANY(Label.class, "carts", Cart.class, "labels"),

	ONE_TO_ONE(Coupon.class, "cart", Cart.class, "coupon"),

	INVERSE_ONE_TO_ONE(Cart.class, "coupon", Coupon.class, "cart"),

	VERSIONED(Cart.class, "buyer", Buyer.class, null),

	INHERITED(Cart.class, "payment", Card.class, null),

	IMMUTABLE(Cart.class, "country", Country.class, null),

	READ_ONLY(Cart.class, "visits", Visit.class, null),

	ELEMENT_SET(Cart.class, "tags", String.class, null),

	ELEMENT_LIST(Cart.class, "fees", Price.class, null),

	ELEMENT_MAP(Cart.class, "prices", Price.class, null),

	EMBEDDED_BAG(Buyer.class, "profile.notes", String.class, null),

	EMBEDDED(Cart.class, "total", Price.class, null),

	CONVERTED(Cart.class, "options", Options.class, null);

	private final Class<? extends Row> owner;

	private final String attribute;

	private final Class<?> element;

	private final String otherSide;

	Mapping(Class<? extends Row> owner, String attribute, Class<?> element, String otherSide) {
		this.owner = owner;
		this.attribute = attribute;
		this.element = element;
		this.otherSide = otherSide;
	}

	/** Return the entity that has the attribute, or null if it was deleted. */
	public Row owner(EntityManager entities) {
		return entities.find(this.owner, 1L);
	}

	/** Load the attribute of another entity, which is one of {@link Carts#NEIGHBOR}. */
	public void loadNeighbor(EntityManager entities) {
		Hibernate.initialize(value(entities.find(this.owner, 5L)));
	}

	public String table() {
		return this.owner.getAnnotation(Entity.class).name();
	}

	public Object value(Row owner) {
		return (owner != null) ? fields(owner).getPropertyValue(this.attribute) : null;
	}

	/** Load the attribute, and return its initial entity or first value, if any. */
	public Object first(EntityManager entities, Row owner) {
		Object value = value(owner);
		Hibernate.initialize(value);
		if (Row.class.isAssignableFrom(this.element)) {
			return entities.find(this.element, 1L);
		}
		if (this.element == String.class) {
			return "n1";
		}
		if (value instanceof List<?> list) {
			return list.isEmpty() ? null : list.get(0);
		}
		return (value instanceof Map<?, ?> map) ? map.get("n1") : value;
	}

	public String print(Object value) {
		if (value instanceof Collection<?> elements && this != ELEMENT_LIST) {
			return elements.stream().map(String::valueOf).sorted().toList().toString();
		}
		return String.valueOf((value instanceof Map<?, ?> map) ? new TreeMap<>(map) : value);
	}

	/** Add a new element to the collection {@code value}, or replace a single value. */
	@SuppressWarnings("unchecked")
	public void add(Row owner, Object value, int number) {
		Object added = create(this.element, number);
		if (value instanceof Map<?, ?> map) {
			((Map<String, Object>) map).put("n" + number, added);
		}
		else if (value instanceof Collection<?> elements) {
			((Collection<Object>) elements).add(added);
		}
		else {
			link(value, this.otherSide, owner, false);
			link(owner, this.attribute, added, true);
		}
		link(added, this.otherSide, owner, true);
	}

	public void remove(EntityManager entities, Row owner) {
		Object value = value(owner);
		if (value instanceof Map<?, ?> map) {
			map.remove("n1");
			return;
		}
		Object removed = (value instanceof Collection) ? first(entities, owner) : value;
		link(owner, this.attribute, removed, false);
		link(removed, this.otherSide, owner, false);
	}

	/** Return SQL that adds a numbered element to this collection, or else an item. */
	public String insertion() {
		return switch (this) {
			case EAGER_ONE_TO_MANY -> "INSERT INTO visit (id, amount, cart_id) VALUES (%d, 1, 1)";
			case ELEMENT_SET -> "INSERT INTO cart_tags (cart_id, tags) VALUES (1, 'n%d')";
			case ELEMENT_MAP -> "INSERT INTO cart_prices (cart_id, prices_key, cents) VALUES (1, 'n%d', 1)";
			case EMBEDDED_BAG -> "INSERT INTO buyer_notes (buyer_id, notes) VALUES (1, 'n%d')";
			default -> "INSERT INTO item (id, amount, cart_id) VALUES (%d, 1, 1)";
		};
	}

	/** Store an item without adding it to the items of its cart. */
	public static void addOneSided(EntityManager entities, int number) {
		Item item = (Item) create(Item.class, number);
		item.cart = entities.getReference(Cart.class, 1L);
		entities.persist(item);
	}

	private static Object create(Class<?> type, int number) {
		if (type == String.class) {
			return "n" + number;
		}
		Counted created = (Counted) BeanUtils.instantiateClass(type);
		created.amount(number);
		if (created instanceof Row row) {
			row.id = number;
		}
		return created;
	}

	@SuppressWarnings("unchecked")
	private static void link(Object from, String attribute, Object to, boolean linked) {
		if (from == null || attribute == null) {
			return;
		}
		if (!(fields(from).getPropertyValue(attribute) instanceof Collection<?> elements)) {
			fields(from).setPropertyValue(attribute, linked ? to : null);
		}
		else if (linked) {
			((Collection<Object>) elements).add(to);
		}
		else {
			elements.stream()
				.filter((element) -> Hibernate.unproxy(element).equals(Hibernate.unproxy(to)))
				.findFirst()
				.ifPresent(elements::remove);
		}
	}

	private static DirectFieldAccessor fields(Object entity) {
		return new DirectFieldAccessor(Hibernate.unproxy(entity));
	}

}
