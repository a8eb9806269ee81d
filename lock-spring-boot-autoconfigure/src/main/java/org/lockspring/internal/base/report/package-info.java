/**
 * The one way to report a mistake in the application, or an unmet assumption about a
 * server. No API.
 */
@NullMarked
package org.lockspring.internal.base.report;

import org.jspecify.annotations.NullMarked;
