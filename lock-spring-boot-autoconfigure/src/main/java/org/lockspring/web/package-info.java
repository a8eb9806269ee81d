/**
 * Sends fencing tokens with HTTP requests, receives them, and answers the requests that a
 * lock has refused.
 */
@NullMarked
package org.lockspring.web;

import org.jspecify.annotations.NullMarked;
