/**
 * Locks within one JVM, and their faults, for tests. They do not exclude other processes.
 */
@NullMarked
package org.lockspring.memory;

import org.jspecify.annotations.NullMarked;
