package org.lockspring.databases;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

/** The statements work in each {@code sql_mode} that changes their syntax or meaning. */
@Tag("slow")
class SqlModeTests {

	private static final String UNSIGNED = "ALTER TABLE lock_fence MODIFY token BIGINT UNSIGNED NOT NULL";

	@Nested
	@UsesServer("mariadb")
	class MariaDbSimultaneousAssignment extends Contract {

		MariaDbSimultaneousAssignment() {
			super(Engine.MARIADB, "SIMULTANEOUS_ASSIGNMENT");
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDbOracle extends Contract {

		MariaDbOracle() {
			super(Engine.MARIADB, "ORACLE");
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDbEmptyStringIsNull extends Contract {

		MariaDbEmptyStringIsNull() {
			super(Engine.MARIADB, "EMPTY_STRING_IS_NULL");
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDbAnsi extends Contract {

		MariaDbAnsi() {
			super(Engine.MARIADB, "ANSI");
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDbWithoutModes extends Contract {

		MariaDbWithoutModes() {
			super(Engine.MARIADB, "");
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySqlAnsi extends Contract {

		MySqlAnsi() {
			super(Engine.MYSQL, "ANSI");
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySqlTraditional extends Contract {

		MySqlTraditional() {
			super(Engine.MYSQL, "TRADITIONAL");
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySqlWithoutModes extends Contract {

		MySqlWithoutModes() {
			super(Engine.MYSQL, "");
		}

	}

	/** Nothing but the statement itself then keeps a value in its range. */
	@Nested
	@UsesServer("mysql")
	class MySqlWithoutModesAndUnsignedTokens extends Contract {

		MySqlWithoutModesAndUnsignedTokens() {
			super(Engine.MYSQL, "");
		}

		@BeforeEach
		void changeColumn() {
			this.observer.execute(UNSIGNED);
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDbWithoutModesAndUnsignedTokens extends Contract {

		MariaDbWithoutModesAndUnsignedTokens() {
			super(Engine.MARIADB, "");
		}

		@BeforeEach
		void changeColumn() {
			this.observer.execute(UNSIGNED);
		}

	}

	abstract static class Contract extends ShortContract {

		private final String mode;

		Contract(Engine engine, String mode) {
			super(engine);
			this.mode = mode;
		}

		@Override
		Instance startApplication(String backend) {
			return start(backend, "SET sql_mode = '" + this.mode + "'");
		}

	}

}
