/**
 * The configurations that need the types of Spring Boot 3. No API.
 */
@NullMarked
package org.lockspring.boot3.internal;

import org.jspecify.annotations.NullMarked;
