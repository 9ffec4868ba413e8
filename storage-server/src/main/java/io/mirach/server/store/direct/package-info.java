/** Reads many pieces of files at once, past the page cache. */
@NullMarked
package io.mirach.server.store.direct;

import org.jspecify.annotations.NullMarked;
