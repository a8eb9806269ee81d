/**
 * Applies Spring Boot's SSL bundles to the client of a store.
 */
@NullMarked
package org.lockspring.internal.tls;

import org.jspecify.annotations.NullMarked;
