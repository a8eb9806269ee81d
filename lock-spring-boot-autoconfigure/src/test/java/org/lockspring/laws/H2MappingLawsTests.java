package org.lockspring.laws;

import org.lockspring.testing.UsesServer;

@UsesServer("h2")
class H2MappingLawsTests extends MappingLawsContract {

	H2MappingLawsTests() {
		super(Database.H2);
	}

}
