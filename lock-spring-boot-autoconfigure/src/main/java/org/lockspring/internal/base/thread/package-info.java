/**
 * The library's own threads and timer, and lookups that make no thread wait.
 */
@NullMarked
package org.lockspring.internal.base.thread;

import org.jspecify.annotations.NullMarked;
