/**
 * A lease, from the grant until its release or loss.
 */
@NullMarked
package org.lockspring.core.internal.lease;

import org.jspecify.annotations.NullMarked;
