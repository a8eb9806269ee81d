/**
 * Nothing below this package is API: it can change in any version. The packages in
 * {@code base} lie under the engine, and all others above it.
 */
@NullMarked
package org.lockspring.internal;

import org.jspecify.annotations.NullMarked;
