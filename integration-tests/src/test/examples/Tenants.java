package example;

import jakarta.servlet.http.HttpServletRequest;
import org.springframework.stereotype.Component;

@Component("tenants")
class Tenants {

	private final HttpServletRequest request;

	Tenants(HttpServletRequest request) {
		this.request = request;
	}

	public String current() {
		return this.request.getServerName();
	}

}
