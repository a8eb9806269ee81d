package org.lockspring.internal.submission;

import java.io.InputStream;
import java.io.OutputStream;
import java.io.Reader;
import java.io.Writer;
import java.lang.reflect.Method;
import java.security.Principal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TimeZone;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockKeyException;

import org.springframework.core.MethodParameter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.annotation.AnnotatedMethod;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.http.HttpEntity;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.ui.Model;
import org.springframework.ui.ModelMap;
import org.springframework.util.ClassUtils;
import org.springframework.validation.Errors;
import org.springframework.web.ErrorResponse;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestPart;
import org.springframework.web.bind.annotation.SessionAttribute;
import org.springframework.web.bind.support.SessionStatus;
import org.springframework.web.util.UriComponentsBuilder;

/** One call of a handler method. */
public final class Submission {

	static final String FORM = MediaType.APPLICATION_FORM_URLENCODED_VALUE;

	private static final boolean SERVLETS = ClassUtils.isPresent("jakarta.servlet.ServletRequest",
			Submission.class.getClassLoader());

	/** Arguments that say nothing about what was sent, or that differ in each request. */
	private static final List<Class<?>> UNSENT = List.of(Principal.class, Model.class, ModelMap.class, Errors.class,
			SessionStatus.class, UriComponentsBuilder.class, HttpHeaders.class, OutputStream.class, Writer.class,
			TimeZone.class);

	private static final String PRINCIPAL = "org.springframework.security.core.annotation.AuthenticationPrincipal";

	private static final String CONTINUATION = "kotlin.coroutines.Continuation";

	private final SentRequest request;

	private final List<MethodParameter> parameters;

	private final @Nullable Object[] args;

	Submission(SentRequest request, Method method, @Nullable Object[] args) {
		this.request = request;
		this.parameters = parameters(method);
		this.args = args;
	}

	/**
	 * Describe the call that this thread makes.
	 * @throws LockKeyException if the thread serves no request
	 */
	public static Submission current(Method method, @Nullable Object[] args) {
		SentRequest request = SERVLETS ? ServletSentRequest.current() : null;
		if (request == null) {
			throw new LockKeyException("this call serves no web request. Put the annotation on the handler method, "
					+ "and call it through the web layer");
		}
		return new Submission(request, method, args);
	}

	/** Return whether a digest of the arguments would use up the content of one. */
	public static boolean takesStream(Method method) {
		return parameters(method).stream()
			.filter((parameter) -> !isPrincipal(parameter))
			.map(MethodParameter::getParameterType)
			.anyMatch((type) -> InputStream.class.isAssignableFrom(type) || Reader.class.isAssignableFrom(type)
					|| type.getPackageName().equals("org.springframework.http.codec.multipart")
					|| ReactiveAdapterRegistry.getSharedInstance().getAdapter(type) != null);
	}

	/** Interfaces may have the annotations. */
	private static List<MethodParameter> parameters(Method method) {
		return List.of(new AnnotatedMethod(method).getMethodParameters());
	}

	/**
	 * Return the digest of the user, the route and the content.
	 * @param user {@code null} to find the user in the request
	 * @param content {@code null} to use the arguments
	 * @throws LockKeyException if an argument cannot be digested
	 */
	public String digest(@Nullable List<String> user, @Nullable List<String> content, UnknownSenders senders) {
		Submitter sender = (user == null) ? Submitter.of(this.request) : null;
		String digest = digest(Arrays.asList((sender != null) ? sender.known() : user, this.request.route(),
				(content != null) ? content : arguments()), true);
		if (sender == null) {
			return digest;
		}
		senders.compare(digest, sender.unknown());
		return digest(List.of(digest, sender.unknown()), true);
	}

	private Object arguments() {
		List<Object> digests = new ArrayList<>();
		for (MethodParameter parameter : this.parameters) {
			Object value = this.args[parameter.getParameterIndex()];
			try {
				if (this.request.isRequest(value)) {
					digests.add(digest(wholeRequest(), true));
				}
				else if (isSent(parameter, value)) {
					digests.add(digest((value instanceof HttpEntity<?> entity) ? entity.getBody() : value,
							isBody(parameter)));
				}
			}
			catch (LockKeyException ex) {
				throw new LockKeyException(
						"argument %d cannot be compared, because %s. Set 'key' to what identifies a submission"
							.formatted(parameter.getParameterIndex() + 1, ex.getMessage()),
						ex.getCause());
			}
		}
		// A method without such arguments may get the request from elsewhere
		return digests.isEmpty() ? this.request.parameters() : digests;
	}

	private String digest(@Nullable Object value, boolean body) {
		// An entity that Spring has loaded changes with the first submission
		return new ValueDigest((part) -> (!body && isEntity(part.getClass())) ? this.request.parameters()
				: this.request.comparable(part))
			.of(value);
	}

	private static boolean isEntity(Class<?> type) {
		return !type.getName().startsWith("java.")
				&& MergedAnnotations.from(type, SearchStrategy.SUPERCLASS).isPresent("jakarta.persistence.Entity");
	}

	private boolean isSent(MethodParameter parameter, @Nullable Object value) {
		return !this.request.isOfTheServer(value) && UNSENT.stream().noneMatch((type) -> type.isInstance(value))
				&& !parameter.hasParameterAnnotation(PathVariable.class)
				&& !parameter.hasParameterAnnotation(SessionAttribute.class)
				&& !(parameter.hasParameterAnnotation(RequestHeader.class) && value instanceof Map<?, ?>)
				&& !parameter.getParameterType().getName().equals(CONTINUATION) && !isPrincipal(parameter);
	}

	private static boolean isPrincipal(MethodParameter parameter) {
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
				&& this.parameters.stream().noneMatch(Submission::isBody)) {
			throw new LockKeyException("only the method itself may read the body of the request");
		}
		return this.request.parameters();
	}

	/** Return whether a call that has returned a result has failed nevertheless. */
	public boolean hasFailed(@Nullable Object result) {
		int status = (result instanceof ResponseEntity<?> entity) ? entity.getStatusCode().value()
				: (result instanceof ErrorResponse error) ? error.getStatusCode().value()
						: (result instanceof ProblemDetail problem) ? problem.getStatus() : 0;
		return status >= 400
				|| Arrays.stream(this.args).anyMatch((arg) -> arg instanceof Errors errors && errors.hasErrors());
	}

	/**
	 * Return whether the method has set an error status. In Spring MVC, only while the
	 * request lasts.
	 */
	public boolean hasSentError() {
		return this.request.hasErrorStatus();
	}

}
