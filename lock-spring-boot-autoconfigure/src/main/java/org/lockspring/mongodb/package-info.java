/**
 * Locks in MongoDB, and data there that only the latest holder of a lock can change.
 */
@NullMarked
package org.lockspring.mongodb;

import org.jspecify.annotations.NullMarked;
