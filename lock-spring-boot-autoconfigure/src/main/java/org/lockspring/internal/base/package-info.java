/**
 * What lies under the engine. Nothing below this package knows {@code core}.
 */
@NullMarked
package org.lockspring.internal.base;

import org.jspecify.annotations.NullMarked;
