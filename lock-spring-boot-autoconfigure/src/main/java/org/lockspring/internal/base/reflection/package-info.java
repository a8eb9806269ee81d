/**
 * All access to the non-public members of other libraries.
 */
@NullMarked
package org.lockspring.internal.base.reflection;

import org.jspecify.annotations.NullMarked;
