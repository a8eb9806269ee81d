/**
 * The tables of the library as a migration of Flyway.
 */
@NullMarked
package org.lockspring.flyway;

import org.jspecify.annotations.NullMarked;
