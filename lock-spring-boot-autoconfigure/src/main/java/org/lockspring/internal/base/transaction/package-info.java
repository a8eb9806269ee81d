/**
 * What the library knows about the blocking transactions of a thread. No API.
 */
@NullMarked
package org.lockspring.internal.base.transaction;

import org.jspecify.annotations.NullMarked;
