/**
 * What the adapters for other libraries have in common.
 */
@NullMarked
package org.lockspring.internal.adapter;

import org.jspecify.annotations.NullMarked;
