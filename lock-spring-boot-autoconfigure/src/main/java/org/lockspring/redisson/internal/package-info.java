/**
 * Takes Redisson's locks beside ours during a migration.
 */
@NullMarked
package org.lockspring.redisson.internal;

import org.jspecify.annotations.NullMarked;
