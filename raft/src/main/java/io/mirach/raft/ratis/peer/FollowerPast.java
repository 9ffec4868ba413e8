package io.mirach.raft.ratis.peer;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.raftlog.RaftLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether a follower's past is what its leader takes it for. Raft trusts that it is; a data dir
 * that comes back from a backup breaks that trust. Confined to the link's loop, but for {@link
 * #agrees}, {@link #contradicts} and {@link #distrust}.
 */
final class FollowerPast {
    private static final Logger LOG = LoggerFactory.getLogger(FollowerPast.class);

    private final FollowerInfo follower;
    private final Executor loop;
    private final Supplier<CompletableFuture<Boolean>> compare;

    private long connection;
    private boolean comparing;
    private volatile boolean agrees;
    private volatile boolean contradicts;
    private volatile Optional<String> forgot = Optional.empty();

    /**
     * @param compare finds out whether the two histories contradict each other
     */
    FollowerPast(
            FollowerInfo follower, Executor loop, Supplier<CompletableFuture<Boolean>> compare) {
        this.follower = follower;
        this.loop = loop;
        this.compare = compare;
    }

    /** Until it does, the follower is sent nothing. */
    boolean agrees() {
        return agrees;
    }

    boolean contradicts() {
        return contradicts;
    }

    /** Whoever answers on the next connection may have other files. */
    void disconnected() {
        connection++;
        agrees = false;
    }

    /** Compares the histories, unless that is under way, and then runs one of the two. */
    void compare(Runnable agreed, Runnable notYet) {
        if (comparing) {
            return;
        }
        comparing = true;
        long askedOn = connection;
        compare.get()
                .whenCompleteAsync(
                        (differs, failure) -> {
                            comparing = false;
                            if (failure == null) {
                                if (differs && !contradicts) {
                                    LOG.warn(
                                            "{}: the follower has another history",
                                            follower.getName());
                                }
                                contradicts = differs;
                                agrees = !differs && askedOn == connection;
                            } else if (failure.getCause() instanceof PeerLink.PeerFailedException) {
                                follower.updateLastRpcResponseTime(); // It is there, without the
                                // group.
                            }
                            (agrees ? agreed : notYet).run();
                        },
                        loop);
    }

    /**
     * The follower has refused a request that does not fit its log.
     *
     * @param acknowledged what it had synced before that request was sent
     */
    void refused(long acknowledged, AppendEntriesReplyProto reply) {
        if (reply.getNextIndex() > acknowledged || reply.getFollowerCommit() >= acknowledged) {
            return;
        }
        forgot =
                Optional.of(
                        "it has gone back in time: it had acknowledged entry "
                                + acknowledged
                                + ", and then lacked entry "
                                + reply.getNextIndex());
        LOG.warn("{}: {}", follower.getName(), forgot.get());
        // The only way to lower the match index, behind which Ratis never sends anything again.
        follower.setSnapshotIndex(RaftLog.INVALID_LOG_INDEX);
    }

    /** Why it is to be rebuilt. A voter with another history finds that out as a candidate. */
    Optional<String> distrust(boolean votes) {
        return contradicts && !votes
                ? Optional.of("it has another history than its leader")
                : forgot;
    }
}
