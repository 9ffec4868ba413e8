package io.mirach.raft.ratis.peer;

import io.mirach.raft.DurableFiles;
import io.mirach.raft.LogPosition;
import io.mirach.raft.ratis.disk.GivenVotes;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.util.ProtoUtils;

/**
 * Stands where requests of peers come in and requests for votes go out, and gives what Raft's
 * safety rests on and Ratis 3.3.0 leaves open:
 *
 * <ul>
 *   <li><b>A vote is remembered.</b> Ratis writes term and vote to a file, syncs it and renames it
 *       into place, but does not sync the directory: after a power cut the old file can be back,
 *       and the replica would vote a second time in the same term. The directory is synced before a
 *       vote is answered, and before one is asked for. The file has no checksum either, and a slow
 *       candidate may put an older vote over a newer one. So what is given is noted apart ({@link
 *       GivenVotes}), and a second vote in a term never leaves.
 *   <li><b>An entry is appended in the term in which it was checked.</b> Ratis checks an append
 *       request under its lock and appends after releasing it. A vote granted in between makes a
 *       leader that lacks the entry, while the earlier leader counts it as replicated here and may
 *       acknowledge it. So appends and votes of one group exclude each other.
 *   <li><b>Who has no vote does not stand, and votes only for who knows better.</b> A replica made
 *       anew finds old configurations in its log by which Ratis would vote; and it may have got its
 *       vote in an entry that has not reached it.
 * </ul>
 *
 * Thread-safe.
 */
public final class VoteGuard {
    /** What the guard knows of the replicas. */
    public interface Replicas {
        /** Whether this host's replica of a group has a vote. */
        boolean mayVote(UUID groupId);

        /** See {@link io.mirach.raft.CopyControl}. */
        default boolean isMixed(UUID groupId) {
            return false;
        }

        /** Answers a candidate that knows other members; empty if it knows the same. */
        Optional<RequestVoteReplyProto> voteAmidChange(
                UUID groupId, RequestVoteRequestProto request) throws IOException;

        /** The group's leader says that this host's replica belongs to it no more. */
        void excluded(UUID groupId);

        /** The group's leader is heard. */
        void led(UUID groupId);

        /**
         * This host's replica is about to ask for votes.
         *
         * @throws IOException if it must not do so yet
         */
        void asks(UUID groupId) throws IOException;

        /** Whether a candidate with that log has all that the replica here may have forgotten. */
        default boolean admits(UUID groupId, LogPosition candidatesLast) {
            return true;
        }

        /** Blocks. Fails if the replica is here, but not open. */
        default Standing standing(UUID groupId, UUID asker) throws IOException {
            return Standing.OF_OLDER_RELEASE;
        }

        /** The replica here is far behind that entry, which its group has committed. */
        default void lags(UUID groupId, long committed) {}

        /** Whether the replica, which misses a leader, still leaves the election to others. */
        default boolean holdsBack(UUID groupId) {
            return false;
        }

        /** Whether the replica here asks for votes. Never blocks. */
        default boolean isCandidate(UUID groupId) {
            return true;
        }

        /** This host's replica has decided on a candidate's request. */
        default void voted(UUID groupId, boolean preVote, boolean granted) {}

        /** A group whose replica here follows that peer. Never blocks. */
        default Optional<UUID> anyGroupLedBy(UUID peer) {
            return Optional.empty();
        }

        /** That peer has fallen silent, or has closed its connections. Never blocks. */
        default void leaderGone(UUID peer) {}
    }

    /** What stands behind the guard. */
    interface Call<T> {
        T run() throws IOException;
    }

    private final Path storageDir;
    private final BiConsumer<String, Throwable> failed;
    private final Replicas replicas;
    // By group, hashed: peers may name any group.
    private final Object[] locks = new Object[256];
    // Likewise, for the files of votes: all groups of a lost leader vote at the same time.
    private final Object[] fileLocks = new Object[locks.length];

    /**
     * @param failed told if a vote cannot be made durable; the host must end
     */
    public VoteGuard(Path storageDir, BiConsumer<String, Throwable> failed, Replicas replicas) {
        this.storageDir = storageDir;
        this.replicas = replicas;
        this.failed = failed;
        Arrays.setAll(locks, i -> new Object());
        Arrays.setAll(fileLocks, i -> new Object());
    }

    Replicas replicas() {
        return replicas;
    }

    /** Appends what a leader has sent. */
    <T> T append(RaftRpcRequestProto request, Call<T> append) throws IOException {
        replicas.led(group(request));
        synchronized (lock(request)) {
            return append.run();
        }
    }

    /** Answers a candidate, once the answer will not be forgotten. */
    RequestVoteReplyProto vote(RequestVoteRequestProto request, Call<RequestVoteReplyProto> vote)
            throws IOException {
        UUID group = group(request.getServerRequest());
        requireFarEnough(request);
        RequestVoteReplyProto reply;
        synchronized (lock(request.getServerRequest())) {
            Optional<RequestVoteReplyProto> amidChange = replicas.voteAmidChange(group, request);
            reply = amidChange.isPresent() ? amidChange.get() : vote.run();
        }
        replicas.voted(group, request.getPreVote(), reply.getServerReply().getSuccess());
        if (!request.getPreVote()) {
            makeDurable(request, reply.getServerReply().getSuccess());
        }
        return reply;
    }

    /** To be called before a vote is asked for. */
    void asking(RequestVoteRequestProto request) throws IOException {
        UUID group = group(request.getServerRequest());
        if (!replicas.mayVote(group)) {
            throw new IOException("the replica of " + group + " here has no vote");
        }
        // A hand-over has no pre-vote: there the leader has chosen.
        if (request.getPreVote() && replicas.holdsBack(group)) {
            throw new IOException("another replica should lead " + group);
        }
        replicas.asks(group);
        if (!request.getPreVote()) {
            // An append that was checked before this replica became a candidate is done first.
            synchronized (lock(request.getServerRequest())) {
                makeDurable(request, true);
            }
        }
    }

    /**
     * A vote that was asked for is answered. Ratis closes a replica that is told that it belongs to
     * the group no more; here it waits until it is removed by order.
     */
    RequestVoteReplyProto answered(RequestVoteRequestProto request, RequestVoteReplyProto reply) {
        if (!reply.getShouldShutdown()) {
            return reply;
        }
        replicas.excluded(group(request.getServerRequest()));
        return reply.toBuilder().setShouldShutdown(false).build();
    }

    /** Neither a candidate nor a voter relies on a log that may have gone back in time. */
    void requireFarEnough(RequestVoteRequestProto request) throws IOException {
        UUID group = group(request.getServerRequest());
        TermIndexProto last = request.getCandidateLastEntry();
        if (!replicas.admits(group, new LogPosition(last.getTerm(), last.getIndex()))) {
            throw new IOException("another replica of " + group + " may have newer entries");
        }
    }

    Standing standing(UUID group, UUID asker) throws IOException {
        return replicas.standing(group, asker);
    }

    void sent(AppendEntriesRequestProto request) {
        if (ToldCommits.isFarBehind(request)) {
            request.getCommitInfosList().stream()
                    .mapToLong(CommitInfoProto::getCommitIndex)
                    .max()
                    .ifPresent(index -> replicas.lags(group(request.getServerRequest()), index));
        }
    }

    boolean isMixed(RaftRpcRequestProto request) {
        return replicas.isMixed(group(request));
    }

    /** A mixed replica must not lead. */
    void requireUnmixed(RaftRpcRequestProto request) throws IOException {
        if (isMixed(request)) {
            throw new IOException("the replica of " + group(request) + " here is being copied");
        }
    }

    private Object lock(RaftRpcRequestProto request) {
        return lock(group(request));
    }

    /** Its holder keeps a group's appends and votes waiting. Taken before Ratis's lock. */
    public Object lock(UUID group) {
        return locks[Math.floorMod(group.hashCode(), locks.length)];
    }

    static UUID group(RaftRpcRequestProto request) {
        return ProtoUtils.toRaftGroupId(request.getRaftGroupId()).getUuid();
    }

    /**
     * @param given whether the candidate has this replica's vote
     */
    private void makeDurable(RequestVoteRequestProto request, boolean given) throws IOException {
        UUID groupId = group(request.getServerRequest());
        Path current = storageDir.resolve(groupId.toString()).resolve("current");
        String candidate = request.getServerRequest().getRequestorId().toStringUtf8();
        boolean first = true;
        try {
            synchronized (fileLocks[Math.floorMod(groupId.hashCode(), fileLocks.length)]) {
                if (given) {
                    first = GivenVotes.note(current, request.getCandidateTerm(), candidate);
                } else {
                    DurableFiles.sync(current);
                }
            }
        } catch (ClosedByInterruptException | NoSuchFileException e) {
            throw e; // An election that was called off, or a group that was removed meanwhile.
        } catch (IOException e) {
            failed.accept("The vote in " + current + " could not be made durable", e);
            throw e;
        }
        if (!first) {
            throw new IOException(
                    "the replica of "
                            + groupId
                            + " here has given another vote since term "
                            + request.getCandidateTerm()
                            + " began");
        }
    }
}
