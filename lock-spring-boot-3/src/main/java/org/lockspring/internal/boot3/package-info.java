/**
 * The configurations that need the types of Spring Boot 3. No API.
 */
@NullMarked
package org.lockspring.internal.boot3;

import org.jspecify.annotations.NullMarked;
