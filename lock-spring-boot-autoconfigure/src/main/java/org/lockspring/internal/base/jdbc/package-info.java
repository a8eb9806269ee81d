/**
 * What the library finds out about the application's data sources. No API.
 */
@NullMarked
package org.lockspring.internal.base.jdbc;

import org.jspecify.annotations.NullMarked;
