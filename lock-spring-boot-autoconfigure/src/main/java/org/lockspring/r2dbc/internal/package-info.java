/**
 * The claims of reactive transactions, and the locks that they keep.
 */
@NullMarked
package org.lockspring.r2dbc.internal;

import org.jspecify.annotations.NullMarked;
