/**
 * The fence of MongoDB transactions.
 */
@NullMarked
package org.lockspring.mongodb.internal;

import org.jspecify.annotations.NullMarked;
