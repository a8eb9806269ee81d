/**
 * What auto-configuration assembles from several packages, and runs with the locks. No
 * API.
 */
@NullMarked
package org.lockspring.internal.runtime;

import org.jspecify.annotations.NullMarked;
