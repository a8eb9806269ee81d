/**
 * The checks that look at an application as a whole, mostly at its start. No API.
 */
@NullMarked
package org.lockspring.internal.check;

import org.jspecify.annotations.NullMarked;
