package org.lockspring.laws;

import java.util.function.BiConsumer;
import java.util.function.IntFunction;

import javax.sql.DataSource;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.annotations.Update;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.SqlSessionFactoryBuilder;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.lockspring.laws.Journal.Access;
import org.mybatis.spring.SqlSessionTemplate;
import org.mybatis.spring.transaction.SpringManagedTransactionFactory;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.annotation.Id;
import org.springframework.data.jdbc.core.JdbcAggregateTemplate;
import org.springframework.data.jdbc.core.mapping.JdbcMappingContext;
import org.springframework.data.jdbc.repository.config.AbstractJdbcConfiguration;
import org.springframework.data.relational.core.mapping.Table;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.namedparam.NamedParameterJdbcTemplate;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.orm.jpa.SharedEntityManagerCreator;

/** Reads and writes the table {@code journal} with one data access library. */
record JournalRows(IntFunction<String> reader, BiConsumer<Integer, String> writer) {

	String read(int id) {
		return this.reader.apply(id);
	}

	void write(int id, String letters) {
		this.writer.accept(id, letters);
	}

	void append(int id, String letter) {
		write(id, read(id) + letter);
	}

	static JournalRows of(Access access, DataSource dataSource, BeanFactory beans) {
		return switch (access) {
			case JDBC_TEMPLATE -> jdbc(dataSource);
			case JPA, OPEN_IN_VIEW -> jpa(beans.getBean(EntityManagerFactory.class));
			case DATA_JDBC -> dataJdbc(dataSource);
			case MYBATIS -> myBatis(dataSource);
			case JOOQ -> jooq(dataSource);
		};
	}

	static JournalRows jdbc(DataSource dataSource) {
		JdbcTemplate jdbc = new JdbcTemplate(dataSource);
		return new JournalRows(
				(id) -> jdbc.queryForObject("SELECT letters FROM journal WHERE id = ?", String.class, id),
				(id, letters) -> jdbc.update("UPDATE journal SET letters = ? WHERE id = ?", letters, id));
	}

	private static JournalRows jpa(EntityManagerFactory factory) {
		EntityManager entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
		return new JournalRows((id) -> entities.find(Row.class, id).letters,
				(id, letters) -> entities.find(Row.class, id).letters = letters);
	}

	private static JournalRows dataJdbc(DataSource dataSource) {
		// The constructors of its beans differ between the versions of Spring Data
		AnnotationConfigApplicationContext beans = new AnnotationConfigApplicationContext();
		beans.registerBean(NamedParameterJdbcTemplate.class, () -> new NamedParameterJdbcTemplate(dataSource));
		beans.register(AbstractJdbcConfiguration.class);
		beans.refresh();
		beans.getBean(JdbcMappingContext.class).setForceQuote(false);
		JdbcAggregateTemplate aggregates = beans.getBean(JdbcAggregateTemplate.class);
		return new JournalRows((id) -> aggregates.findById(id, Aggregate.class).letters(),
				(id, letters) -> aggregates.update(new Aggregate(id, letters)));
	}

	private static JournalRows myBatis(DataSource dataSource) {
		Configuration configuration = new Configuration(
				new Environment("journal", new SpringManagedTransactionFactory(), dataSource));
		configuration.addMapper(Mapper.class);
		Mapper mapper = new SqlSessionTemplate(new SqlSessionFactoryBuilder().build(configuration))
			.getMapper(Mapper.class);
		return new JournalRows(mapper::read, mapper::write);
	}

	private static JournalRows jooq(DataSource dataSource) {
		DSLContext sql = DSL.using(new TransactionAwareDataSourceProxy(dataSource), SQLDialect.DEFAULT);
		var column = DSL.field("letters", String.class);
		return new JournalRows((id) -> sql.select(column).from("journal").where("id = ?", id).fetchSingle(column),
				(id, letters) -> sql.update(DSL.table("journal")).set(column, letters).where("id = ?", id).execute());
	}

	@Entity(name = "journal")
	static class Row {

		@jakarta.persistence.Id
		int id;

		String letters;

	}

	@Table("journal")
	record Aggregate(@Id int id, String letters) {
	}

	interface Mapper {

		@Select("SELECT letters FROM journal WHERE id = #{id}")
		String read(int id);

		@Update("UPDATE journal SET letters = #{letters} WHERE id = #{id}")
		void write(int id, String letters);

	}

}
