/**
 * The properties, and how they name beans and addresses.
 */
@NullMarked
package org.lockspring.autoconfigure.internal;

import org.jspecify.annotations.NullMarked;
