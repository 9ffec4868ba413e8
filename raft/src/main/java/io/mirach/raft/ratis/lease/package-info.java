/** Rounds in which a majority confirms a leader, so that it answers reads without a log entry. */
@NullMarked
package io.mirach.raft.ratis.lease;

import org.jspecify.annotations.NullMarked;
