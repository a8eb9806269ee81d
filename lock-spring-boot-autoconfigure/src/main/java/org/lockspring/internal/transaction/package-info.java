/**
 * Belongs to {@code internal.base.transaction}. A released method returns this type, so
 * compiled programs may depend on its name.
 */
@NullMarked
package org.lockspring.internal.transaction;

import org.jspecify.annotations.NullMarked;
