/**
 * Keeps the entities of a persistence context fresh under a lock.
 */
@NullMarked
package org.lockspring.jpa.internal;

import org.jspecify.annotations.NullMarked;
