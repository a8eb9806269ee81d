package org.lockspring.jdbc.internal;

import java.sql.SQLException;

import org.springframework.dao.CannotAcquireLockException;

/** A statement has stopped waiting for a row that another transaction has locked. */
public final class RowBlockedException extends CannotAcquireLockException {

	RowBlockedException(String message, SQLException cause) {
		super(message, cause);
	}

}
