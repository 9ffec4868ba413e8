/** Answers of the HTTP API that stay small in a large cluster, and so can be polled. */
@NullMarked
package io.mirach.admin.watch;

import org.jspecify.annotations.NullMarked;
