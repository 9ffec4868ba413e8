package org.apache.ratis.server.impl;

import io.mirach.raft.ratis.disk.EntryCache;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * A replica as its {@link EntryCache} sees it. In this package because a follower also holds each
 * entry in a transaction, which is open to nobody else.
 */
public record CachingReplica(RaftServer.Division division) implements EntryCache.Replica {
    @Override
    public boolean leads() {
        return division.getInfo().isLeader();
    }

    @Override
    public long flushed() {
        return division.getRaftLog().getFlushIndex();
    }

    @Override
    public long applied() {
        return division.getStateMachine().getLastAppliedTermIndex().getIndex();
    }

    @Override
    public boolean has(TermIndex entry) {
        return division.getRaftLog().contains(entry);
    }

    /** Ratis makes a new transaction when it applies the entry. */
    @Override
    public void forget(TermIndex entry) {
        ((RaftServerImpl) division).getTransactionManager().remove(entry);
    }
}
