package org.lockspring.web.internal.submission;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.io.UnsupportedEncodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

import jakarta.servlet.AsyncContext;
import jakarta.servlet.ServletInputStream;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import org.jspecify.annotations.Nullable;

import org.springframework.util.Assert;
import org.springframework.web.util.WebUtils;

/**
 * A servlet request whose body is digested while it is read. If the guard has to read the
 * body itself, the handler still gets all of it: as a stream, and a form also as
 * parameters, which the container no longer parses then.
 */
final class DigestedRequest extends FormRequest {

	/** Servers accept less by default. */
	private static final int MAX_FORM = 16 * 1024 * 1024;

	/** The request without the parameters of a forward or an include. */
	private final HttpServletRequest received;

	private final ServletResponse response;

	private final BodyDigest digest;

	private @Nullable DigestedStream stream;

	private @Nullable BufferedReader reader;

	private Map<String, List<String>> fields = Map.of();

	private boolean parametersAsked;

	/** Whether the guard has begun a form, and found it too long. */
	private boolean formBegun;

	private boolean compared;

	private @Nullable String body;

	DigestedRequest(HttpServletRequest request, ServletResponse response, SubmissionRules rules) {
		super(request);
		this.received = request;
		this.response = response;
		this.digest = new BodyDigest(() -> rules.mayGuard(request.getAttribute(ServletSentRequest.HANDLER)));
	}

	static @Nullable DigestedRequest of(HttpServletRequest request) {
		return WebUtils.getNativeRequest(request, DigestedRequest.class);
	}

	long size() {
		return this.digest.size();
	}

	/** As {@link SentRequest#body()}. */
	@Nullable String body() {
		if (!this.compared) {
			this.compared = true;
			try {
				this.body = compare();
			}
			catch (IOException | IllegalStateException ex) {
				this.body = null; // the handler gets the same failure if it reads
			}
		}
		return this.body;
	}

	private @Nullable String compare() throws IOException {
		long length = getContentLengthLong();
		boolean posted = ServletSentRequest.isPostedForm(this);
		boolean form = posted && this.stream == null;
		if (form ? this.parametersAsked : (posted && size() == 0 && hasParsedForm())) {
			return "";
		}
		if (length - size() > BodyDigest.MAX_READ_AHEAD) {
			return null;
		}
		Charset charset = form ? charset() : StandardCharsets.UTF_8;
		byte[] rest = stream().readAhead();
		this.formBegun = form && rest.length > BodyDigest.MAX_READ_AHEAD;
		if (form && !this.formBegun) {
			addParameters(rest, charset);
			return "";
		}
		// An earlier filter may have read it
		return (size() >= length && !this.formBegun) ? this.digest.result() : null;
	}

	private void addParameters(byte[] form, Charset charset) {
		// MockMvc offers a form both as a stream and as parameters
		if (!hasParsedForm()) {
			this.fields = FormFields.parse(new String(form, charset), charset);
		}
	}

	/** Once the stream has been asked for, the container parses only the query. */
	private boolean hasParsedForm() {
		return this.received.getParameterMap().values().stream().mapToInt((values) -> values.length).sum() > FormFields
			.count(this.received.getQueryString());
	}

	private DigestedStream stream() throws IOException {
		if (this.stream == null) {
			this.stream = new DigestedStream(super.getInputStream(), this.digest);
		}
		return this.stream;
	}

	@Override
	public ServletInputStream getInputStream() throws IOException {
		this.formBegun = false;
		if (this.stream == null || this.stream.isAhead()) {
			return stream();
		}
		// The wrapper of an earlier filter may start anew with each call
		ServletInputStream source = super.getInputStream();
		return this.stream.reads(source) ? this.stream : source;
	}

	@Override
	@SuppressWarnings("ReferenceEquality") // a stream has no other identity
	public BufferedReader getReader() throws IOException {
		ServletInputStream input;
		try {
			input = getInputStream();
		}
		catch (IllegalStateException ex) {
			return super.getReader(); // an earlier filter has asked for it
		}
		if (this.reader == null || input != this.stream) {
			this.reader = new BufferedReader(new InputStreamReader(input, charset()));
		}
		return this.reader;
	}

	private Charset charset() throws UnsupportedEncodingException {
		String encoding = getCharacterEncoding();
		try {
			return (encoding != null) ? Charset.forName(encoding) : StandardCharsets.ISO_8859_1;
		}
		catch (IllegalArgumentException ex) {
			throw new UnsupportedEncodingException(encoding);
		}
	}

	@Override
	public AsyncContext startAsync() {
		// The context would otherwise hold the original request, whose body is gone
		boolean read = !this.fields.isEmpty() || (this.stream != null && this.stream.isAhead());
		return read ? startAsync(this, this.response) : super.startAsync();
	}

	@Override
	Map<String, List<String>> form() {
		this.parametersAsked = true;
		if (this.formBegun) {
			try {
				byte[] form = getInputStream().readNBytes(MAX_FORM + 1);
				Assert.state(form.length <= MAX_FORM, "The form has more than 16 MB. Set 'key' in @RejectDuplicates");
				addParameters(form, charset());
			}
			catch (IOException ex) {
				throw new UncheckedIOException(ex);
			}
		}
		return this.fields;
	}

	/** Return the request of a later dispatch, with the form that the guard has read. */
	HttpServletRequest addFormTo(HttpServletRequest dispatched) {
		if ((this.fields.isEmpty() && !this.formBegun)
				|| WebUtils.getNativeRequest(dispatched, FormRequest.class) != null) {
			return dispatched;
		}
		return new FormRequest(dispatched) {

			@Override
			Map<String, List<String>> form() {
				return DigestedRequest.this.form();
			}

		};
	}

}
