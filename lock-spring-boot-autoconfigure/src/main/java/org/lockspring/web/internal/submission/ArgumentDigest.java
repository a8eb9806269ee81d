package org.lockspring.web.internal.submission;

import java.io.OutputStream;
import java.io.Writer;
import java.security.Principal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TimeZone;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockKeyException;

import org.springframework.core.MethodParameter;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.http.HttpEntity;
import org.springframework.http.HttpHeaders;
import org.springframework.ui.Model;
import org.springframework.ui.ModelMap;
import org.springframework.validation.Errors;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestPart;
import org.springframework.web.bind.annotation.SessionAttribute;
import org.springframework.web.bind.support.SessionStatus;
import org.springframework.web.util.UriComponentsBuilder;

/**
 * Digests the arguments of a call by their fields. They may hold state of the server, so
 * they stand for a request only if it cannot be seen.
 */
final class ArgumentDigest {

	/** Arguments that say nothing about what was sent, or that differ in each request. */
	private static final List<Class<?>> UNSENT = List.of(Principal.class, Model.class, ModelMap.class, Errors.class,
			SessionStatus.class, UriComponentsBuilder.class, HttpHeaders.class, OutputStream.class, Writer.class,
			TimeZone.class);

	private static final String PRINCIPAL = "org.springframework.security.core.annotation.AuthenticationPrincipal";

	private static final String CONTINUATION = "kotlin.coroutines.Continuation";

	private static final ClassValue<Boolean> entities = new ClassValue<>() {

		@Override
		protected Boolean computeValue(Class<?> type) {
			return !type.getName().startsWith("java.")
					&& MergedAnnotations.from(type, SearchStrategy.SUPERCLASS).isPresent("jakarta.persistence.Entity");
		}

	};

	private final SentRequest request;

	private final List<MethodParameter> parameters;

	private final @Nullable Object[] args;

	ArgumentDigest(SentRequest request, List<MethodParameter> parameters, @Nullable Object[] args) {
		this.request = request;
		this.parameters = parameters;
		this.args = args;
	}

	/** Return whether the method is given the request, or must get it from elsewhere. */
	boolean seesWholeRequest() {
		return Arrays.stream(this.args).anyMatch(this.request::isRequest) || this.parameters.stream()
			.noneMatch((parameter) -> isSent(parameter, this.args[parameter.getParameterIndex()]));
	}

	/**
	 * Return what stands for the arguments.
	 * @param allowance how many values each may consist of
	 * @throws LockKeyException if an argument cannot be digested
	 */
	Object all(int allowance) {
		List<Object> digests = digests((parameter) -> true, allowance);
		// A method without such arguments may get the request from elsewhere
		return digests.isEmpty() ? this.request.parameters() : digests;
	}

	/** Return what stands for the body, as {@link #all} does. */
	Object body() {
		return digests(ArgumentDigest::isBody, ValueDigest.LARGE);
	}

	private List<Object> digests(Predicate<MethodParameter> wanted, int allowance) {
		List<Object> digests = new ArrayList<>();
		for (MethodParameter parameter : this.parameters.stream().filter(wanted).toList()) {
			Object value = this.args[parameter.getParameterIndex()];
			try {
				if (this.request.isRequest(value)) {
					digests.add(digest(wholeRequest(), true, allowance));
				}
				else if (isSent(parameter, value)) {
					digests.add(digest((value instanceof HttpEntity<?> entity) ? entity.getBody() : value,
							isBody(parameter), allowance));
				}
			}
			catch (LockKeyException ex) {
				throw new LockKeyException("argument %d cannot be compared, because %s"
					.formatted(parameter.getParameterIndex() + 1, ex.getMessage()), ex.getCause());
			}
		}
		return digests;
	}

	private String digest(@Nullable Object value, boolean body, int allowance) {
		// An entity that Spring has loaded changes with the first submission
		return new ValueDigest((part) -> (!body && entities.get(part.getClass())) ? this.request.parameters()
				: this.request.comparable(part), allowance)
			.of(value);
	}

	private boolean isSent(MethodParameter parameter, @Nullable Object value) {
		return !this.request.isOfTheServer(value) && UNSENT.stream().noneMatch((type) -> type.isInstance(value))
				&& !parameter.hasParameterAnnotation(PathVariable.class)
				&& !parameter.hasParameterAnnotation(SessionAttribute.class)
				&& !(parameter.hasParameterAnnotation(RequestHeader.class) && value instanceof Map<?, ?>)
				&& !parameter.getParameterType().getName().equals(CONTINUATION) && !isPrincipal(parameter);
	}

	static boolean isPrincipal(MethodParameter parameter) {
		return MergedAnnotations.from(parameter.getParameterAnnotations()).isPresent(PRINCIPAL);
	}

	private static boolean isBody(MethodParameter parameter) {
		return parameter.hasParameterAnnotation(RequestBody.class)
				|| parameter.hasParameterAnnotation(RequestPart.class)
				|| HttpEntity.class.isAssignableFrom(parameter.getParameterType());
	}

	private Object wholeRequest() {
		Map<String, String> headers = this.request.headers();
		boolean hasBody = !headers.getOrDefault("content-length", "0").equals("0")
				|| headers.containsKey("transfer-encoding");
		// Different bodies would count as equal
		if (hasBody && !this.request.readsForm(headers.getOrDefault("content-type", "").toLowerCase(Locale.ROOT))
				&& this.parameters.stream().noneMatch(ArgumentDigest::isBody)) {
			throw new LockKeyException("only the method itself may read the body of the request");
		}
		return this.request.parameters();
	}

}
