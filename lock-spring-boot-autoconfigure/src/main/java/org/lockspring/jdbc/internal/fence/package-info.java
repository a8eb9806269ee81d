/**
 * The JDBC fence: claims, and the marks, gates and witnesses that protect them.
 */
@NullMarked
package org.lockspring.jdbc.internal.fence;

import org.jspecify.annotations.NullMarked;
