package org.lockspring.redis;

import java.time.Duration;
import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.backend.StoredLock;

import static org.assertj.core.api.Assertions.assertThat;

/** The parts of an entry's value, which another program may have written. */
@Tag("extended")
class EntryReaderTests {

	@ParameterizedTest
	@CsvSource(textBlock = """
			owner,                   owner,
			owner:17,                owner,                 17
			owner-2,                 owner,
			owner-9:17,              owner,                 17
			owner-1,                 owner-1,
			owner-22,                owner-22,
			owner-2-3,               owner-2,
			owner:1:2,               owner:1,               2
			owner:1-2,               owner:1,
			owner:,                  owner:,
			o:999999999999999999,    o,                     999999999999999999
			o:9999999999999999999,   o:9999999999999999999,
			17,                      17,
			2,                       2,
			:17,                     '',                    17
			-2,                      '',
			'',                      '',
			""")
	void valueIsSplitIntoOwnerAndToken(String value, String owner, Long token) {
		assertThat(new EntryReader((cursor, pattern) -> List.of("0", "name", value, 5L)).readOne())
			.isEqualTo(new StoredLock("name", owner, token, Duration.ofMillis(5)));
	}

}
