package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("extended")
@UsesServer("h2")
class H2MappingLawsTests extends MappingLawsContract {

	H2MappingLawsTests() {
		super(Database.H2);
	}

}
