/**
 * The code that the stores share: stored names, and locks with entries in two places.
 */
@NullMarked
package org.lockspring.backend.internal;

import org.jspecify.annotations.NullMarked;
