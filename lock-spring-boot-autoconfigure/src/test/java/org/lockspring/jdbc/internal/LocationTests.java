package org.lockspring.jdbc.internal;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

class LocationTests {

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			jdbc:postgresql://db:5432/north?user=app&password=se@cret | jdbc:postgresql://db:5432/north
			jdbc:mysql://app:secret@db:3306/north                     | jdbc:mysql://db:3306/north
			jdbc:mysql://address=(host=db)(password=secret)/north     | jdbc:mysql://address=
			jdbc:sqlserver://db:1433;user=app@db;password=secret      | jdbc:sqlserver://db:1433
			jdbc:oracle:thin:app/secret@//db:1521/north               | jdbc:oracle:thin:@//db:1521/north
			""")
	void messagesShowNoCredentials(String url, String shown) {
		assertThat(new Location(url, "", "", "")).hasToString(shown);
	}

}
