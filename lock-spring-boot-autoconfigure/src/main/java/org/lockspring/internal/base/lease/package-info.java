/**
 * What leases and their participants offer each other, beyond their public types.
 */
@NullMarked
package org.lockspring.internal.base.lease;

import org.jspecify.annotations.NullMarked;
