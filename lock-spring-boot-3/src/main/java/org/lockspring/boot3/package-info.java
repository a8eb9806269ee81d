/**
 * Counterparts of the types that require Spring Boot 4.
 */
@NullMarked
package org.lockspring.boot3;

import org.jspecify.annotations.NullMarked;
