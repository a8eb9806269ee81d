/**
 * Types that the code for Spring Boot 3 and for Spring Boot 4 shares. No API.
 */
@NullMarked
package org.lockspring.internal.boot;

import org.jspecify.annotations.NullMarked;
