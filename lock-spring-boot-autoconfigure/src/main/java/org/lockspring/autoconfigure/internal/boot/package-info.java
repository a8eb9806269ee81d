/**
 * Selects the code for the running version of Spring Boot.
 */
@NullMarked
package org.lockspring.autoconfigure.internal.boot;

import org.jspecify.annotations.NullMarked;
