package example.unguarded;

import org.lockspring.FencingTokenHeader;

public class Prices {

	public String header() {
		return FencingTokenHeader.current();
	}

}
