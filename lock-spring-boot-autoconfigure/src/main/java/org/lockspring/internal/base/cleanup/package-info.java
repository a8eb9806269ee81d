/**
 * Reads SQL tables of any size, and deletes their old rows. No API.
 */
@NullMarked
package org.lockspring.internal.base.cleanup;

import org.jspecify.annotations.NullMarked;
