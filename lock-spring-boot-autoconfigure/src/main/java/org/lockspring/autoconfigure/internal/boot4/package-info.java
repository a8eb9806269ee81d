/**
 * Configurations for Spring Boot 4. They are imported by name, because Spring Boot 3
 * cannot load them.
 */
@NullMarked
package org.lockspring.autoconfigure.internal.boot4;

import org.jspecify.annotations.NullMarked;
