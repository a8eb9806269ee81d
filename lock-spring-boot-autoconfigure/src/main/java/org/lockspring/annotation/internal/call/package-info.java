/**
 * Runs a call of a locked method, at its place among the other advice.
 */
@NullMarked
package org.lockspring.annotation.internal.call;

import org.jspecify.annotations.NullMarked;
