package io.mirach.raft.ratis;

import io.mirach.raft.CopyControl;
import io.mirach.raft.LogPosition;
import io.mirach.raft.ratis.peer.VoteGuard;
import java.io.IOException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.ReplacedState;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;

/** Takes a replica out of replication for a copy in place, and brings it back. */
record MixedReplica(RatisGroup<?> group, VoteGuard guard) implements CopyControl {
    @Override
    public boolean isMixed() {
        return group.stateMachine().isMixed();
    }

    @Override
    public void mix(LogPosition source, long configurationIndex) throws IOException {
        RaftServer.Division division = group.view().division();
        RaftLog log = division.getRaftLog();
        atRest(
                () -> {
                    require(
                            division.getInfo().isFollower() || division.getInfo().isListener(),
                            "it follows no leader");
                    require(
                            source.index() >= log.getLastCommittedIndex(),
                            "its leader has yet to apply what is committed");
                    // The entries that name them will never come.
                    require(
                            division.getRaftConf().getLogEntryIndex() >= configurationIndex,
                            "it has yet to hear of the group's members");
                    require(log.getFlushIndex() + 1 >= log.getNextIndex(), "its log is busy");
                    require(group.stateMachine().mix(), "it has just taken another state");
                });
        TermIndex own = source.index() < 0 ? null : log.getTermIndex(source.index());
        if (own != null && own.getTerm() != source.term()) {
            // Never committed. Left there, they would make this log pass for the new state's.
            log.truncate(source.index()).join();
        }
    }

    @Override
    public void unmix() throws IOException {
        RaftServer.Division division = group.view().division();
        EntryStateMachine<?> machine = group.stateMachine();
        atRest(
                () -> {
                    long before = machine.applied().index();
                    require(
                            machine.unmix(division.getRaftLog()::getLastCommittedIndex),
                            "its copy lacks what is committed");
                    if (machine.applied().index() > before) {
                        ReplacedState.goOnBehind(division, machine.getLastAppliedTermIndex());
                    }
                });
    }

    @Override
    public boolean slowWrites(long bytesPerSecond) {
        return group.proposer().slow(bytesPerSecond);
    }

    private interface Step {
        void run() throws IOException;
    }

    /** While nothing is appended, no vote is given and the role stays. */
    private void atRest(Step step) throws IOException {
        synchronized (guard.lock(group.groupId())) {
            synchronized (group.view().division()) {
                require(!group.view().stopped(), "it is closed");
                step.run();
            }
        }
    }

    private static void require(boolean holds, String otherwise) throws IOException {
        if (!holds) {
            throw new IOException(otherwise);
        }
    }
}
