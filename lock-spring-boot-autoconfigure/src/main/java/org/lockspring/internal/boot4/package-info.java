/**
 * The configurations that need the types of Spring Boot 4. No API.
 */
@NullMarked
package org.lockspring.internal.boot4;

import org.jspecify.annotations.NullMarked;
