package org.lockspring.autoconfigure.internal.check;

import java.util.List;

import org.lockspring.internal.report.Mistakes;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.internal.report.StartCheck;
import org.lockspring.web.FencedRequestFactory;
import org.lockspring.web.ReactiveFencedConnector;

import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.http.client.ClientHttpRequestFactoryBuilder;
import org.springframework.http.client.reactive.ClientHttpConnector;
import org.springframework.util.ClassUtils;

/**
 * Reports that the hosts get no tokens. It looks at what Spring Boot gives to the
 * clients, so it does not depend on how a version of Spring Boot builds that.
 */
public record HttpClientCheck(ListableBeanFactory beans, List<String> hosts, Reporter reporter) implements StartCheck {

	public static final String HOSTS = "lock.fencing.http.hosts";

	public static final String REQUEST_FACTORIES = "org.springframework.boot.http.client.ClientHttpRequestFactoryBuilder";

	public static final String WEB_CLIENTS = "org.springframework.web.reactive.function.client.WebClient$Builder";

	@Override
	public void check(Mistakes mistakes) {
		if (this.hosts.isEmpty() || this.reporter.isIntended(Risk.TOKENS_NOT_SENT, List.of(HOSTS))) {
			return;
		}
		boolean blocking = hasBean(REQUEST_FACTORIES);
		boolean reactive = hasBean(WEB_CLIENTS);
		if (!blocking && !reactive) {
			report("Spring Boot configures no HTTP client in this application, so no request gets a token",
					"Add the starter of a client, such as spring-boot-starter-restclient on Spring Boot 4, "
							+ "and inject its builder");
		}
		if (blocking && !Blocking.sendsTokens(this.beans)) {
			report("RestClient and RestTemplate send no tokens, because of the application's "
					+ "ClientHttpRequestFactoryBuilder",
					"Declare that bean with the type ClientHttpRequestFactoryBuilder<?>, and return one of "
							+ "Spring Boot's builders, such as ClientHttpRequestFactoryBuilder.jdk()");
		}
		if (reactive && !Reactive.sendsTokens(this.beans)) {
			report("WebClient sends no tokens, because its ClientHttpConnector may follow redirects to other hosts",
					"Declare a ClientHttpConnector bean that is a ReactiveFencedConnector");
		}
	}

	private boolean hasBean(String type) {
		ClassLoader loader = getClass().getClassLoader();
		return ClassUtils.isPresent(type, loader) && BeanFactoryUtils.beanNamesForTypeIncludingAncestors(this.beans,
				ClassUtils.resolveClassName(type, loader)).length > 0;
	}

	private void report(String problem, String remedy) {
		this.reporter.refuse(Risk.TOKENS_NOT_SENT, HOSTS, problem, remedy);
	}

	private static final class Blocking {

		static boolean sendsTokens(ListableBeanFactory beans) {
			ClientHttpRequestFactoryBuilder<?> builder = beans.getBeanProvider(ClientHttpRequestFactoryBuilder.class)
				.getIfUnique();
			return builder != null && builder.build() instanceof FencedRequestFactory;
		}

	}

	private static final class Reactive {

		static boolean sendsTokens(ListableBeanFactory beans) {
			return beans.getBeanProvider(ClientHttpConnector.class).getIfUnique() instanceof ReactiveFencedConnector;
		}

	}

}
