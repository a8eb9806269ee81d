/**
 * The names of hosts and locks in a store.
 */
@NullMarked
package org.lockspring.internal.base.name;

import org.jspecify.annotations.NullMarked;
