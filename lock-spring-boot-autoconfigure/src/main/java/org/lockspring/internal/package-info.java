/**
 * Types that the packages of the library share. Nothing in or below this package is API:
 * it can change in any version.
 */
@NullMarked
package org.lockspring.internal;

import org.jspecify.annotations.NullMarked;
