/**
 * What locks do with the transaction of their caller: they suspend it, or act after its
 * commit.
 */
@NullMarked
package org.lockspring.internal.commit;

import org.jspecify.annotations.NullMarked;
