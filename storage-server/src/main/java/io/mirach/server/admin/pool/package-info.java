/** The admin API's part about pools, their space, and levelling. */
@NullMarked
package io.mirach.server.admin.pool;

import org.jspecify.annotations.NullMarked;
