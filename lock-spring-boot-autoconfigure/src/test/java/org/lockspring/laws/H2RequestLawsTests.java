package org.lockspring.laws;

import org.lockspring.testing.UsesServer;

@UsesServer("h2")
class H2RequestLawsTests extends RequestLawsContract {

	H2RequestLawsTests() {
		super(Database.H2);
	}

}
