/** The HTTP API's part about pools and levelling. */
@NullMarked
package io.mirach.admin.pool;

import org.jspecify.annotations.NullMarked;
