package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.protocol.ErrorCode;
import io.mirach.raft.LogPosition;
import io.mirach.raft.ReplicatedStateMachine;
import io.mirach.raft.RoleChange;
import io.mirach.server.metadata.audit.AuditJournal;
import io.mirach.server.store.MetaStore;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica of the meta group: the cluster map and the counters behind it. All commands of an
 * entry and its position become one batch of the store.
 */
public final class MetadataStateMachine implements ReplicatedStateMachine<MetaReply> {
    /** Told of what happens here; never blocks. */
    public interface Listener {
        /** A newer map is applied. On the apply thread, in order of versions. */
        void applied(ClusterImage image);

        /** The state as of the newest entry; told before its maps, and before its replies. */
        default void reached(MetaState state, long index) {}

        /** This replica began or ceased to lead, or knows another leader. */
        void roleChanged(RoleChange change);
    }

    private static final Logger LOG = LoggerFactory.getLogger(MetadataStateMachine.class);

    private final MetaStore store;
    private final Listener listener;

    /** A state, and the newest entry in it. */
    private record Applied(MetaState state, LogPosition position) {}

    // Written by the apply thread.
    private volatile Applied applied;
    private volatile AuditJournal journal;
    // A whole state that is to take the place of that one. In memory only: a replica that is
    // restarted before it is installed asks for another.
    private volatile Optional<MetaStateCopy> imported = Optional.empty();

    /** Takes ownership of the store; tells the listener of the map that is stored, if one is. */
    public MetadataStateMachine(MetaStore store, Listener listener) {
        this.store = store;
        this.listener = listener;
        this.applied = new Applied(MetaRecords.load(store), store.appliedPosition());
        this.journal = new AuditJournal(state().audit());
        listener.reached(state(), applied.position().index());
        image().ifPresent(listener::applied);
    }

    /** The map as applied here; empty until the cluster is formed. Any thread. */
    public Optional<ClusterImage> image() {
        return state().image();
    }

    MetaState state() {
        return applied.state();
    }

    /** All that is applied, for another replica. Any thread. */
    public MetaStateCopy export() {
        Applied now = applied;
        return new MetaStateCopy(now.position(), now.state());
    }

    /** Has {@link #install} go on from another replica's state. Any thread. */
    public void offer(MetaStateCopy copy) {

        imported = Optional.of(copy);
    }

    @Override
    public Optional<LogPosition> imported() {
        return imported.map(MetaStateCopy::position);
    }

    @Override
    public LogPosition logBase() {
        return store.base();
    }

    @Override
    public void install() {
        MetaStateCopy copy =
                imported.orElseThrow(() -> new IllegalStateException("nothing was imported"));
        MetaState next = copy.state();
        long known = state().version();
        store.replace(MetaRecords.all(next), copy.position());
        applied = new Applied(next, copy.position());
        journal = new AuditJournal(next.audit());
        listener.reached(next, copy.position().index());
        imported = Optional.empty();
        LOG.info("the cluster map is as of entry {} now, from another replica", copy.position());
        next.image().filter(image -> image.version() > known).ifPresent(listener::applied);
    }

    @Override
    public LogPosition durablePosition() {
        return store.durablePosition();
    }

    @Override
    public LogPosition appliedPosition() {
        return store.appliedPosition();
    }

    @Override
    public List<MetaReply> apply(LogPosition position, List<ByteBuf> commands) {
        MetaState before = state();
        MetaState after = before;
        List<MetaReply> replies = new ArrayList<>(commands.size());
        List<ClusterImage> images = new ArrayList<>();
        for (ByteBuf command : commands) {
            MetaTransition transition =
                    transition(after, MetaCommandCodec.decode(command.slice()), position);
            replies.add(transition.reply());
            if (transition.next().version() > after.version()) {
                images.add(transition.next().image().orElseThrow());
            }
            journal.write(after.audit(), transition.next().audit());
            after = transition.next();
        }
        MetaRecords.Changes changes = MetaRecords.between(before, after);
        store.commit(changes.puts(), changes.deletes(), position);
        applied = new Applied(after, position);
        listener.reached(after, position.index());
        images.forEach(listener::applied);
        return replies;
    }

    /**
     * What state and command do not go together with is refused, whatever the transition makes of
     * it. That is pure, so it fails alike on every replica and at every replay: to end the process
     * would end the whole group, for good.
     */
    private static MetaTransition transition(
            MetaState state, MetaCommand command, LogPosition position) {
        try {
            return MetaTransition.apply(state, command);
        } catch (RuntimeException e) {
            LOG.error("the change at {} is refused, nothing can be made of it", position, e);
            return MetaTransition.refuse(
                    state, ErrorCode.INTERNAL, "this change of the cluster map cannot be applied");
        }
    }

    @Override
    public void skip(LogPosition position) {
        store.commit(Map.of(), List.of(), position);
        applied = new Applied(state(), position);
    }

    @Override
    public LogPosition checkpoint() {
        return store.checkpoint();
    }

    @Override
    public long bytesSinceCheckpoint() {
        return store.bytesSinceCheckpoint();
    }

    @Override
    public void roleChanged(RoleChange change) {
        listener.roleChanged(change);
    }

    @Override
    public boolean isReadAtFollowers() {
        return true;
    }

    @Override
    public void close() {
        store.close();
    }
}
