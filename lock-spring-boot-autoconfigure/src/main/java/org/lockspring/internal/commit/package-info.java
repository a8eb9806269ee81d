/**
 * The lease participants that act after the commit of a caller's transaction.
 */
@NullMarked
package org.lockspring.internal.commit;

import org.jspecify.annotations.NullMarked;
