/** Read leases, by which a leader answers reads without a log entry. */
@NullMarked
package io.mirach.raft.ratis.lease;

import org.jspecify.annotations.NullMarked;
