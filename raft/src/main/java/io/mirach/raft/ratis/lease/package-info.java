/** Read leases, by which a leader answers reads without a log entry. */
package io.mirach.raft.ratis.lease;
