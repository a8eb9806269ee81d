package org.lockspring.r2dbc.internal;

import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;

/** A statement that runs only after a check has completed. */
record CheckedStatement(Statement target, Mono<Void> check) implements Statement {

	@Override
	public Publisher<? extends Result> execute() {
		return this.check.thenMany(this.target.execute());
	}

	@Override
	public Statement add() {
		this.target.add();
		return this;
	}

	@Override
	public Statement bind(int index, Object value) {
		this.target.bind(index, value);
		return this;
	}

	@Override
	public Statement bind(String name, Object value) {
		this.target.bind(name, value);
		return this;
	}

	@Override
	public Statement bindNull(int index, Class<?> type) {
		this.target.bindNull(index, type);
		return this;
	}

	@Override
	public Statement bindNull(String name, Class<?> type) {
		this.target.bindNull(name, type);
		return this;
	}

	@Override
	public Statement returnGeneratedValues(String... columns) {
		this.target.returnGeneratedValues(columns);
		return this;
	}

	@Override
	public Statement fetchSize(int rows) {
		this.target.fetchSize(rows);
		return this;
	}

}
