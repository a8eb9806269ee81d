package org.lockspring.mappings;

import java.sql.Blob;
import java.util.Map;
import java.util.Objects;

import javax.sql.rowset.serial.SerialBlob;

import jakarta.persistence.Access;
import jakarta.persistence.AccessType;
import jakarta.persistence.AttributeConverter;
import jakarta.persistence.Column;
import jakarta.persistence.Convert;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Entity;
import jakarta.persistence.Lob;
import jakarta.persistence.Transient;
import jakarta.persistence.Version;
import org.hibernate.Session;
import org.hibernate.annotations.JdbcTypeCode;
import org.hibernate.annotations.Parent;
import org.hibernate.envers.Audited;
import org.hibernate.type.SqlTypes;

/** Entities that do not keep their number as it is stored. */
final class Columns {

	private Columns() {
	}

	/** Not {@code Serializable}. */
	record Money(int cents) {
	}

	static class MoneyConverter implements AttributeConverter<Money, Integer> {

		@Override
		public Integer convertToDatabaseColumn(Money money) {
			return (money != null) ? money.cents() : null;
		}

		@Override
		public Money convertToEntityAttribute(Integer cents) {
			return (cents != null) ? new Money(cents) : null;
		}

	}

	@Entity(name = "converted")
	static class Converted extends Sample.Numbered {

		@Convert(converter = MoneyConverter.class)
		Money money;

		@Override
		public int amount() {
			return this.money.cents();
		}

		@Override
		public void amount(Session session, int amount) {
			this.money = new Money(amount);
		}

	}

	@Entity(name = "large_text")
	static class LargeText extends Sample.Numbered {

		@Lob
		String text;

		@Override
		public int amount() {
			return Integer.parseInt(this.text);
		}

		@Override
		public void amount(Session session, int amount) {
			this.text = String.valueOf(amount);
		}

	}

	/** The number is refreshed, and the {@code Blob} cannot be compared. */
	@Entity(name = "with_blob")
	static class WithBlob extends Sample.Plain {

		@Column(updatable = false)
		Blob content;

		@Override
		public void create(Session session, long id) {
			this.content = session.doReturningWork((connection) -> new SerialBlob(new byte[] { 1 }));
			super.create(session, id);
		}

	}

	public record Document(Map<String, Integer> amounts) {
	}

	@Entity(name = "with_json")
	static class WithJson extends Sample.Numbered {

		@JdbcTypeCode(SqlTypes.JSON)
		Document document;

		@Override
		public int amount() {
			return this.document.amounts().get("net");
		}

		@Override
		public void amount(Session session, int amount) {
			this.document = new Document(Map.of("net", amount, "gross", 2 * amount));
		}

	}

	@Entity(name = "with_accessors")
	static class WithAccessors extends Sample.Plain {

		@Transient
		String title;

		@Access(AccessType.PROPERTY)
		@Column(insertable = false)
		String getTitle() {
			return Objects.requireNonNullElse(this.title, "untitled");
		}

		void setTitle(String title) {
			this.title = title;
		}

	}

	@Embeddable
	static class Entry {

		int amount;

		@Column(insertable = false, updatable = false)
		String note = "not stored";

		@Parent
		WithParts owner;

		WithParts getOwner() {
			return this.owner;
		}

		void setOwner(WithParts owner) {
			this.owner = owner;
		}

	}

	@Entity(name = "with_parts")
	static class WithParts extends Sample.Numbered {

		Entry entry = new Entry();

		WithParts() {
			this.entry.owner = this;
		}

		@Override
		public int amount() {
			return this.entry.owner.entry.amount;
		}

		@Override
		public void amount(Session session, int amount) {
			this.entry.owner.entry.amount = amount;
		}

	}

	/** Its setter ignores the column. A needless write would increment the version. */
	@Entity(name = "computed")
	static class Computed extends Sample.Plain {

		@Version
		int version;

		@Access(AccessType.PROPERTY)
		int getTwice() {
			return 2 * this.amount;
		}

		void setTwice(int twice) {
		}

		@Override
		public String describe() {
			return amount() + " in version " + this.version;
		}

	}

	@Entity(name = "versioned")
	static class Versioned extends Sample.Plain {

		@Version
		int version;

	}

	@Audited
	@Entity(name = "audited")
	static class WithHistory extends Sample.Numbered {

		int amount;

		@Override
		public int amount() {
			return this.amount;
		}

		@Override
		public void amount(Session session, int amount) {
			this.amount = amount;
		}

	}

}
