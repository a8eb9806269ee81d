package org.lockspring.internal.submission;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.Reader;
import java.io.Writer;
import java.lang.reflect.Method;
import java.security.Principal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;

import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockKeyException;

import org.springframework.core.MethodParameter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.annotation.AnnotatedMethod;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.http.HttpEntity;
import org.springframework.http.HttpHeaders;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.ui.Model;
import org.springframework.ui.ModelMap;
import org.springframework.util.StringUtils;
import org.springframework.validation.Errors;
import org.springframework.web.ErrorResponse;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestPart;
import org.springframework.web.bind.annotation.SessionAttribute;
import org.springframework.web.bind.support.SessionStatus;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;
import org.springframework.web.context.request.WebRequest;
import org.springframework.web.util.UriComponentsBuilder;

/** One call of a handler method of Spring MVC. */
public final class Submission {

	/** Arguments that say nothing about what was sent, or that differ in each request. */
	private static final List<Class<?>> UNSENT = List.of(ServletResponse.class, HttpSession.class, Principal.class,
			Model.class, ModelMap.class, Errors.class, SessionStatus.class, UriComponentsBuilder.class,
			HttpHeaders.class, OutputStream.class, Writer.class, TimeZone.class);

	private static final String PRINCIPAL = "org.springframework.security.core.annotation.AuthenticationPrincipal";

	private final List<MethodParameter> parameters;

	private final @Nullable Object[] args;

	private final HttpServletRequest request;

	private final @Nullable HttpServletResponse response;

	/**
	 * Describe the call that this thread makes.
	 * @throws LockKeyException if the thread serves no request
	 */
	public Submission(Method method, @Nullable Object[] args) {
		if (!(RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes attributes)) {
			throw new LockKeyException("this thread serves no request of Spring MVC. Put the annotation on the "
					+ "handler method, and call it through the web layer");
		}
		this.parameters = List.of(new AnnotatedMethod(method).getMethodParameters());
		this.args = args;
		this.request = attributes.getRequest();
		this.response = attributes.getResponse();
	}

	/** Return whether a digest of a parameter would use up its content. */
	public static boolean isStream(Class<?> type) {
		return InputStream.class.isAssignableFrom(type) || Reader.class.isAssignableFrom(type)
				|| ReactiveAdapterRegistry.getSharedInstance().getAdapter(type) != null;
	}

	/**
	 * Return the digest of the user, the route and the content.
	 * @param user {@code null} to find the user in the request
	 * @param content {@code null} to use the arguments
	 * @throws LockKeyException if an argument cannot be digested
	 */
	public String digest(@Nullable List<String> user, @Nullable List<String> content) {
		return digest(List.of((user != null) ? user : Submitter.of(this.request), this.request.getMethod(),
				this.request.getRequestURI(), (content != null) ? content : arguments()), true);
	}

	private List<Object> arguments() {
		List<Object> digests = new ArrayList<>();
		for (MethodParameter parameter : this.parameters) {
			Object value = this.args[parameter.getParameterIndex()];
			try {
				if (value instanceof ServletRequest || value instanceof WebRequest) {
					requireReadBody();
					digests.add(digest(form(), true));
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
		return digests.isEmpty() ? form() : digests;
	}

	private String digest(@Nullable Object value, boolean body) {
		// An entity that Spring has loaded changes with the first submission
		return new ValueDigest((part) -> (!body && isEntity(part.getClass())) ? form() : part).of(value);
	}

	private static boolean isEntity(Class<?> type) {
		return !type.getName().startsWith("java.")
				&& MergedAnnotations.from(type, SearchStrategy.SUPERCLASS).isPresent("jakarta.persistence.Entity");
	}

	private static boolean isSent(MethodParameter parameter, @Nullable Object value) {
		return UNSENT.stream().noneMatch((type) -> type.isInstance(value))
				&& !parameter.hasParameterAnnotation(PathVariable.class)
				&& !parameter.hasParameterAnnotation(SessionAttribute.class)
				&& !(parameter.hasParameterAnnotation(RequestHeader.class) && value instanceof Map<?, ?>)
				&& !MergedAnnotations.from(parameter.getParameterAnnotations()).isPresent(PRINCIPAL);
	}

	private static boolean isBody(MethodParameter parameter) {
		return parameter.hasParameterAnnotation(RequestBody.class)
				|| parameter.hasParameterAnnotation(RequestPart.class)
				|| HttpEntity.class.isAssignableFrom(parameter.getParameterType());
	}

	/** Different bodies would count as equal. */
	private void requireReadBody() {
		boolean hasBody = this.request.getContentLengthLong() > 0
				|| this.request.getHeader(HttpHeaders.TRANSFER_ENCODING) != null;
		if (hasBody && !hasType("multipart/") && !hasType("application/x-www-form-urlencoded")
				&& this.parameters.stream().noneMatch(Submission::isBody)) {
			throw new LockKeyException("only the method itself may read the body of the request");
		}
	}

	private List<Object> form() {
		try {
			return List.of(this.request.getParameterMap(), hasType("multipart/") ? this.request.getParts() : List.of());
		}
		catch (IOException | ServletException ex) {
			throw new LockKeyException("the parts of the request cannot be read", ex);
		}
	}

	private boolean hasType(String start) {
		return StringUtils.startsWithIgnoreCase(this.request.getContentType(), start);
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
	 * Return whether the method has set an error status. Only for the request's thread.
	 */
	public boolean hasSentError() {
		return this.response != null && this.response.getStatus() >= 400;
	}

}
