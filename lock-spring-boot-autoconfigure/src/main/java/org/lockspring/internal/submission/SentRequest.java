package org.lockspring.internal.submission;

import java.util.Map;

import org.jspecify.annotations.Nullable;

/** A request of Spring MVC or of WebFlux. */
interface SentRequest {

	/** Return the HTTP method and the path. */
	String route();

	/** Return the first value of each header, by its name in lower case. */
	Map<String, String> headers();

	Map<String, String> cookies();

	@Nullable String query();

	@Nullable String principal();

	/** Return the address of the client, or of its last proxy. */
	String address();

	/** Return the parameters, with those of a form that the server has read. */
	Object parameters();

	/** Return whether a body with this content type is among the parameters. */
	boolean readsForm(String contentType);

	/** Return whether an argument gives access to the whole request. */
	boolean isRequest(@Nullable Object argument);

	/** Return whether an argument is the response or the session. */
	boolean isOfTheServer(@Nullable Object argument);

	/** Return what is compared in place of an uploaded part, or else the value. */
	Object comparable(Object value);

	/** Return whether the method has set an error status. */
	boolean hasErrorStatus();

}
