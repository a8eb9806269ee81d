/**
 * Creates the elections that annotations name, and decides where an instance is a
 * candidate.
 */
@NullMarked
package org.lockspring.internal.election;

import org.jspecify.annotations.NullMarked;
