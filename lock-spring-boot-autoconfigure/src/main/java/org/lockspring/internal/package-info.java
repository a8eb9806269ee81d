/**
 * The library's threads and timers, and small types that several features share.
 */
@NullMarked
package org.lockspring.internal;

import org.jspecify.annotations.NullMarked;
