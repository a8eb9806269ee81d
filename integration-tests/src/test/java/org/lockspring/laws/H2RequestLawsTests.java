package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("extended")
@UsesServer("h2")
class H2RequestLawsTests extends RequestLawsContract {

	H2RequestLawsTests() {
		super(Database.H2);
	}

}
