package org.lockspring.jpa.internal;

import java.util.HashSet;
import java.util.Locale;
import java.util.Set;

import org.hibernate.event.spi.EventSource;
import org.hibernate.metamodel.mapping.BasicValuedModelPart;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.sql.Template;
import org.lockspring.internal.PrivateMember;

/** The part of a mapping that can hide an existing row from {@code find}. */
enum Restriction {

	NONE,

	/**
	 * An {@code @SQLRestriction} on mapped columns only. If they are unchanged, nobody
	 * has hidden the row.
	 */
	BASIC_ATTRIBUTES,

	/** A filter, which the caller may have enabled after it read the entity. */
	FILTER,

	/**
	 * An unmapped column, another table or a custom loader, as with many soft deletes.
	 */
	OTHER_DATA;

	static Restriction of(EventSource session, EntityPersister persister) {
		if (CustomLoad.hasLoader(persister) || (persister.hasWhereRestrictions() && !usesBasicAttributes(persister))) {
			return OTHER_DATA;
		}
		if (persister.isAffectedByEnabledFilters(session.getLoadQueryInfluencers(), true)) {
			return FILTER;
		}
		return persister.hasWhereRestrictions() ? BASIC_ATTRIBUTES : NONE;
	}

	private static boolean usesBasicAttributes(EntityPersister persister) {
		if (!(PrivateMember.SQL_RESTRICTION.get(persister).orElse(null) instanceof String sql)) {
			return false;
		}
		Set<String> mapped = new HashSet<>();
		persister.forEachAttributeMapping((attribute) -> {
			if (attribute instanceof BasicValuedModelPart column) {
				mapped.add(normalize(column.getSelectionExpression()));
			}
		});
		return !normalize(sql).matches("(?s).*\\bselect\\b.*") && Template.collectColumnNames(sql + " ")
			.stream()
			.map(Restriction::normalize)
			.allMatch(mapped::contains);

	}

	private static String normalize(String sql) {
		return sql.toLowerCase(Locale.ROOT).replaceAll("[\"`]", "").strip();
	}

}
