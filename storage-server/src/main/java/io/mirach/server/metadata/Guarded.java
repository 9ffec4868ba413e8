package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import org.jspecify.annotations.NullMarked;

/**
 * A change under two more rules for the snapshots of backups. It is refused if its {@link
 * LastingUse} exceeds a quota. If it is a recovery, it deletes no snapshot; see {@link BackupEdit}.
 */
@NullMarked
public record Guarded(MetaCommand change) implements MetaCommand {
    /** What the leader logs for a user's request. */
    public static MetaCommand ifNeeded(MetaCommand request, MetaState state) {
        return !state.backups().stores().isEmpty() && (recovers(request) || changesVolumes(request))
                ? new Guarded(request)
                : request;
    }

    private static boolean changesVolumes(MetaCommand request) {
        return CommandParts.of(request, MetaCommand.class).stream()
                .anyMatch(part -> part instanceof VolumeCommand || part instanceof SnapshotCommand);
    }

    boolean recovers() {
        return recovers(change);
    }

    private static boolean recovers(MetaCommand command) {
        return command instanceof GroupCommand.RecoverGroup
                || command instanceof DoubtCommand.RecoverAndMark;
    }

    @Override
    public int level() {
        return change.level();
    }

    @Override
    public MetaTransition apply(MetaState state, ClusterImage image) {
        MetaTransition done = change.apply(state, image);
        try {
            if (done.reply().code() == ErrorCode.OK && !recovers()) {
                new LastingUse(done.next()).requireWithinQuotas(new LastingUse(state));
            }
            return done;
        } catch (MirachException e) {
            return MetaTransition.refuse(state, e.code(), e.getMessage(), e.remedy());
        }
    }

    @Override
    public String described() {
        return change.described();
    }
}
