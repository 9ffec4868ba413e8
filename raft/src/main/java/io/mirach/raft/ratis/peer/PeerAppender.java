package io.mirach.raft.ratis.peer;

import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.ratis.peer.AppendWindow.Sent;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.impl.CaughtUpMembers;
import org.apache.ratis.server.impl.Commits;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppenderBase;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a leader's entries to one follower, as they come: many requests are in flight, and no
 * thread waits. All of it happens on the event loop of the follower's {@link PeerLink}.
 *
 * <p>A follower that needs entries which the log no longer has, or is mixed, hears so once a
 * second, and heartbeats between: only backfill can help it.
 */
public final class PeerAppender extends LogAppenderBase implements PeerLink.User, Commits.Sender {
    private static final Logger LOG = LoggerFactory.getLogger(PeerAppender.class);

    private static final long NOTICE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long MAX_TICK_MILLIS = 250;
    private static final long MIN_TICK_MILLIS = 5;

    /** Hears of appenders as they are made. */
    public interface Listener {
        /** Replaces an older one towards the same follower. */
        void addAppender(PeerAppender appender);
    }

    private final PeerLink link;
    private final FollowerPast past;
    private final AtomicBoolean due = new AtomicBoolean();
    private volatile long callId;
    private volatile boolean needsBackfill;
    private volatile boolean mixed;
    // Nothing can be sent until something happens on the loop, which goes on with it then.
    private volatile boolean stalled = true;

    // ---- Confined to the loop ----

    private final AppendWindow window;
    private final EntryReader reader;
    private final ErrorPauses pauses = new ErrorPauses();
    private final ToldCommits commits = new ToldCommits();
    private final LateCopy late =
            new LateCopy(
                    () -> getRaftLog().getNextIndex() - 1,
                    () -> getRaftLog().getLastCommittedIndex());
    private boolean noticeInFlight;
    private boolean noticed;
    private long noticedNanos;

    PeerAppender(
            RaftServer.Division server,
            LeaderState leader,
            FollowerInfo follower,
            PeerLink link,
            Supplier<CompletableFuture<Boolean>> contradicts) {
        super(server, leader, follower);
        this.link = link;
        this.window = new AppendWindow(link::windowBytes);
        this.past = new FollowerPast(follower, link.loop(), contradicts);
        this.reader =
                new EntryReader(
                        getRaftLog()::get,
                        RaftServerConfigKeys.Log.Appender.bufferByteLimit(
                                        server.getRaftServer().getProperties())
                                .getSize(),
                        System::nanoTime);
    }

    public ReplicaStatus.Follower status(UUID peer) {
        FollowerInfo follower = getFollower();
        boolean votes = getServer().getRaftConf().getPeer(follower.getId()) != null;
        return new ReplicaStatus.Follower(
                peer,
                follower.getMatchIndex(),
                follower.getLastRpcResponseTime().elapsedTimeMs(),
                needsBackfill || past.contradicts(),
                isRunning() ? past.distrust(votes) : Optional.empty());
    }

    /** Whether the follower's history was found to agree, on the present connection. */
    public boolean sharesHistory() {
        return isRunning() && past.agrees();
    }

    // ---- LogAppender ----

    /** Begins to send. The daemon that Ratis's own appenders run in is never started. */
    @Override
    public void start() {
        link.loop()
                .execute(
                        () -> {
                            link.attach(this);
                            tick();
                        });
    }

    /** Never called: see {@link #start}. */
    @Override
    public void run() {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<LifeCycle.State> stopAsync() {
        // Done at once: whoever waits may hold the lock that the loop wants. What the loop is just
        // sending is of the old term, and a follower sees that.
        CompletableFuture<LifeCycle.State> stopped = super.stopAsync();
        sendSoon();
        return stopped;
    }

    /** There may be something to send. Called by many threads, at times under Ratis's locks. */
    @Override
    public void notifyLogAppender() {
        if (!stalled && shouldSendAppendEntries()) {
            sendSoon();
        }
    }

    /** The follower is to hear that this entry is committed, as soon as it has it. Any thread. */
    public void tellCommit(long index) {
        commits.urge(index);
        sendSoon();
    }

    /** Whether the group goes on without this follower. Any thread. */
    public boolean isLeftBehind() {
        return (!past.agrees() || needsBackfill) && isRunning();
    }

    private void sendSoon() {
        if (due.compareAndSet(false, true)) {
            onLoop(this::send);
        }
    }

    @Override
    public void commitSoon() {
        onLoop(() -> progress(getFollower().getMatchIndex()));
    }

    private void onLoop(Runnable task) {
        try {
            link.loop().execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("{} has nothing to send on any more", this);
        }
    }

    @Override
    public boolean hasPendingDataRequests() {
        return !window.isEmpty();
    }

    @Override
    public long getCallId() {
        return callId;
    }

    @Override
    public Comparator<Long> getCallIdComparator() {
        return Comparator.naturalOrder();
    }

    /**
     * A follower whose durable state ends right before this log needs nothing but the log, though
     * the term of the entry in between is no longer known here. Ratis lets such a request pass, but
     * would ask for another installation first, for ever.
     */
    @Override
    public boolean shouldInstallSnapshot(boolean hasSnapshot) {
        return mixed || (super.shouldInstallSnapshot(hasSnapshot) && !installedUpToTheLog());
    }

    private boolean installedUpToTheLog() {
        long installed = getFollower().getSnapshotIndex(); // 0 until the follower has said it.
        return installed > 0
                && installed + 1 == getFollower().getNextIndex()
                && installed + 1 == getRaftLog().getStartIndex();
    }

    /** What cannot be read is as good as purged. */
    @Override
    public TermIndex shouldNotifyToInstallSnapshot() {
        TermIndex firstAvailable = super.shouldNotifyToInstallSnapshot();
        return firstAvailable != null
                ? firstAvailable
                : reader.behindUnreadable(getFollower().getNextIndex()).orElse(null);
    }

    // ---- Sending, on the loop ----

    @Override
    public void ready() {
        send();
    }

    @Override
    public void lost() {
        past.disconnected();
        window.narrow();
        noticeInFlight = false;
        // What was in flight may not have arrived.
        window.firstIndex().ifPresent(this::resendFrom);
    }

    /** Heartbeats, and whatever else time brings. */
    private void tick() {
        if (!isRunning()) {
            link.detach(this);
            return;
        }
        long wait = MAX_TICK_MILLIS;
        try {
            if (!past.agrees()) {
                // Known also of a follower that is away.
                needsBackfill = shouldNotifyToInstallSnapshot() != null;
            }
            send();
            CaughtUpMembers.mark(getLeaderState(), getFollower(), getServer().getRaftConf());
            getLeaderState().checkHealth(getFollower());
            if (past.agrees()) {
                wait = Math.max(MIN_TICK_MILLIS, Math.min(wait, getHeartbeatWaitTimeMs()));
            }
        } catch (RuntimeException e) {
            LOG.error("{} met a failure, and goes on", this, e);
        } finally {
            // Whatever happened: a follower that hears nothing any more elects another leader.
            link.loop().schedule(this::tick, wait, TimeUnit.MILLISECONDS);
        }
    }

    private void send() {
        due.set(false);
        if (!isRunning()) {
            link.detach(this);
            return;
        }
        if (!past.agrees()) {
            stalled = true;
            if (link.isUp() && !pauses.isPausing()) {
                past.compare(this::send, this::error);
            }
            return;
        }
        try {
            boolean more = true;
            while (more) {
                boolean hasTurn = !late.isHolding() && link.takeTurn(this);
                stalled = !hasTurn || pauses.isPausing() || needsBackfill || !window.hasRoom();
                more = link.isUp() && !pauses.isPausing() && sendOne(hasTurn);
            }
        } catch (IOException | RuntimeException e) {
            // Ratis refuses to make a request when the term has passed meanwhile.
            if (isRunning()) {
                LOG.warn("{} could not send", this, e);
                error();
            }
        }
    }

    /** Returns whether to go on. A heartbeat needs no turn. */
    private boolean sendOne(boolean hasTurn) throws IOException {
        TermIndex firstAvailable = shouldNotifyToInstallSnapshot();
        needsBackfill = firstAvailable != null;
        noticed &= needsBackfill;
        if (needsBackfill && noticeDue()) {
            sendNotice(firstAvailable);
        }
        boolean heartbeatDue = commits.takeUrgent(getFollower()) || getHeartbeatWaitTimeMs() <= 0;
        boolean entries = hasTurn && !needsBackfill && hasAppendEntries() && window.hasRoom();
        if (!entries && !heartbeatDue) {
            return false;
        }
        // A heartbeat that is due goes first.
        AppendEntriesRequestProto made =
                heartbeatDue ? newAppendEntriesRequest(callId + 1, true) : nextEntries();
        if (made == null) {
            return false;
        }
        AppendEntriesRequestProto request = commits.trim(late.excuse(made), link.windowBytes());
        callId++;
        Sent sent = window.add(request);
        if (!sent.heartbeat()) {
            long next = sent.firstIndex() + request.getEntriesCount();
            getFollower().increaseNextIndex(next);
            if (late.sent(next - 1, sent.bytes() / request.getEntriesCount(), System.nanoTime())) {
                lookSoon();
            }
        }
        resetHeartbeatTrigger();
        getFollower().updateLastRpcSendTime(sent.heartbeat());
        link.send(PeerFrame.APPEND, request, new AppendAnswer(sent));
        return entries;
    }

    private void lookSoon() {
        link.loop().schedule(this::look, LateCopy.LOOK_NANOS, TimeUnit.NANOSECONDS);
    }

    private void look() {
        if (late.look(System.nanoTime())) {
            lookSoon();
        } else {
            send();
        }
    }

    /** Null if there are none to be read now, or what comes before them is not known here. */
    private AppendEntriesRequestProto nextEntries() {
        long first = getFollower().getNextIndex();
        TermIndex previous = getPrevious(first);
        if (previous == null
                && first > RaftLog.LEAST_VALID_LOG_INDEX
                && first != getFollower().getSnapshotIndex() + 1) {
            return null;
        }
        long spareMillis = getHeartbeatWaitTimeMs() / 2;
        List<LogEntryProto> entries =
                reader.read(
                        first,
                        () -> getHeartbeatWaitTimeMs() > spareMillis,
                        getServer().getStateMachine().getLastAppliedTermIndex());
        return entries.isEmpty()
                ? null
                : getLeaderState()
                        .newAppendEntriesRequestProto(getFollower(), entries, previous, callId + 1);
    }

    /** Something went wrong, perhaps again: the next try comes after a while. */
    private void error() {
        link.loop().schedule(this::send, pauses.beginMillis() + 1, TimeUnit.MILLISECONDS);
    }

    // ---- Answers ----

    private final class AppendAnswer implements PeerLink.Answer {
        private final Sent sent;
        private final long acknowledged = getFollower().getMatchIndex();

        AppendAnswer(Sent sent) {
            this.sent = sent;
        }

        @Override
        public void reply(byte[] body) throws IOException {
            AppendEntriesReplyProto reply =
                    PeerFrame.decode(AppendEntriesReplyProto.parser(), body);
            getFollower().updateLastRpcResponseTime();
            window.remove(sent);
            if (!isRunning()) {
                return;
            }
            window.open();
            mixed = MixedAnswers.isMixed(reply);
            switch (reply.getResult()) {
                case SUCCESS -> success(reply);
                case NOT_LEADER -> notLeader(sent, reply);
                case INCONSISTENCY -> inconsistent(sent, acknowledged, reply);
                default -> throw new IOException("an unknown result: " + reply.getResult());
            }
            getLeaderState().onAppendEntriesReply(PeerAppender.this, reply);
            send();
        }

        @Override
        public void failed(IOException cause) {
            window.remove(sent);
            if (!(cause instanceof PeerLink.PeerFailedException) || !isRunning()) {
                return; // The link is lost; that is heard once for all requests.
            }
            // It is there: that is contact. A group just being opened there answers so, too.
            getFollower().updateLastRpcResponseTime();
            LOG.debug("{}: {}", PeerAppender.this, cause.getMessage());
            refused(sent);
            // The deletions that would free its disk may lie behind what it refuses.
            if (cause instanceof BacklogRefusedException && !noticeInFlight) {
                Optional.ofNullable(getServer().getStateMachine().getLastAppliedTermIndex())
                        .filter(applied -> applied.getIndex() > getFollower().getNextIndex())
                        .ifPresent(PeerAppender.this::sendNotice);
            }
        }
    }

    private void success(AppendEntriesReplyProto reply) {
        pauses.succeeded();
        FollowerInfo follower = getFollower();
        // Only known, not passed on: nobody waits for what followers have committed.
        follower.updateCommitIndex(reply.getFollowerCommit());
        if (follower.updateMatchIndex(reply.getMatchIndex())) {
            follower.updateNextIndex(reply.getMatchIndex() + 1);
            late.answered(reply.getMatchIndex());
            progress(reply.getMatchIndex());
        }
    }

    /** Commits what this follower was the last to be needed for. */
    private void progress(long matchIndex) {
        if (getLeaderState().isFollowerBootstrapping(getFollower())
                || !Commits.advance(getServer(), getLeaderState(), matchIndex)) {
            getLeaderState().onFollowerSuccessAppendEntries(getFollower());
        }
    }

    private void notLeader(Sent sent, AppendEntriesReplyProto reply) {
        if (!onFollowerTerm(reply.getTerm())) {
            refused(sent);
        }
    }

    private void refused(Sent sent) {
        if (!sent.heartbeat()) {
            if (!window.isCurrent(sent)) {
                return; // One pause for all that was in flight: a long one would hold up
                // heartbeats.
            }
            window.narrow();
            resendFrom(sent.firstIndex());
        }
        error();
    }

    private void inconsistent(Sent sent, long acknowledged, AppendEntriesReplyProto reply) {
        if (!window.isCurrent(sent)) {
            return; // It came behind one that has been dealt with.
        }
        if (mixed) {
            // No copy may take it back behind its commit, and this leader may need it to commit.
            Commits.learn(getServer(), getLeaderState(), reply.getFollowerCommit());
            resendFrom(Math.min(getFollower().getNextIndex(), reply.getFollowerCommit() + 1));
            return;
        }
        window.reset();
        past.refused(acknowledged, reply);
        getFollower()
                .setNextIndex(
                        getNextIndexForInconsistency(sent.firstIndex(), reply.getNextIndex()));
        if (pauses.hasFailed()) {
            error();
        } else {
            pauses.failedWithoutPause(); // Where the follower stands is known now.
        }
    }

    private void resendFrom(long index) {
        window.reset();
        getFollower().setNextIndex(Math.max(index, getFollower().getMatchIndex() + 1));
    }

    // ---- A follower that the log cannot help ----

    private boolean noticeDue() {
        return !noticeInFlight
                && (!noticed || System.nanoTime() - noticedNanos >= NOTICE_INTERVAL_NANOS);
    }

    private void sendNotice(TermIndex firstAvailable) {
        noticed = true;
        noticedNanos = System.nanoTime();
        noticeInFlight = true;
        getFollower().updateLastRpcSendTime(false);
        link.send(
                PeerFrame.NOTIFY_SNAPSHOT,
                newInstallSnapshotNotificationRequest(firstAvailable),
                new PeerLink.Answer() {
                    @Override
                    public void reply(byte[] body) throws IOException {
                        noticeInFlight = false;
                        getFollower().updateLastRpcResponseTime();
                        if (isRunning()) {
                            new NoticeAnswers(PeerAppender.this)
                                    .take(
                                            PeerFrame.decode(
                                                    InstallSnapshotReplyProto.parser(), body));
                            send();
                        }
                    }

                    @Override
                    public void failed(IOException cause) {
                        noticeInFlight = false;
                        LOG.debug("{}: {}", PeerAppender.this, cause.getMessage());
                    }
                });
    }
}
