/**
 * The actuator endpoint.
 */
@NullMarked
package org.lockspring.actuate.internal;

import org.jspecify.annotations.NullMarked;
