/**
 * Groups the keys of one call, and compares those of locks that do not exclude each
 * other. No API.
 */
@NullMarked
package org.lockspring.internal.base.keys;

import org.jspecify.annotations.NullMarked;
