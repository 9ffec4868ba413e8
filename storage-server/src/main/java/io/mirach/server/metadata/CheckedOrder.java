package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.audit.AuditEvents;
import io.mirach.server.metadata.audit.AuditLog;
import io.mirach.server.metadata.move.SlotMoves;
import java.util.List;

/**
 * A change that somebody ordered. One entry checks the caller's {@link Rights}, makes the change
 * and appends its audit records. A success that changed nothing gets no record, unless it releases
 * a data key.
 *
 * @param event without target and outcome
 * @param kept see {@link AuditLog#KEPT}
 */
public record CheckedOrder(Caller caller, AuditEvent event, int kept, MetaCommand change)
        implements MetaCommand {
    public static CheckedOrder by(Caller caller, String action, MetaCommand change, long nowMs) {
        return new CheckedOrder(
                caller,
                AuditEvent.of(caller, action, change.described(), "", nowMs),
                AuditLog.KEPT,
                change);
    }

    @Override
    public int level() {
        return change.level();
    }

    @Override
    public MetaTransition apply(MetaState state, ClusterImage image) {
        MetaTransition done =
                KeyHolds.after(
                        change,
                        state,
                        BackupEdit.held(change, state, Rights.apply(caller, change, state, image)));
        ErrorCode outcome = done.reply().code();
        if (outcome == ErrorCode.OK
                && done.next().equals(state)
                && !(change instanceof KeyCommand.ReleaseDataKey)) {
            return done;
        }
        List<VolumeId> concerned = outcome == ErrorCode.OK ? concerned(image) : List.of();
        List<AuditEvent> events =
                AuditEvents.of(event, image, done.next().image().orElseThrow(), concerned, outcome);
        return new MetaTransition(done.next().audited(events, kept), done.reply());
    }

    /** The volumes that a change is about, though their records stay as they are. */
    private List<VolumeId> concerned(ClusterImage image) {
        if (change instanceof KeyCommand.ReleaseDataKey release) {
            return List.of(release.volume());
        }
        return change instanceof MoveCommand
                ? CommandParts.of(change, VolumeId.class).stream()
                        .flatMap(root -> SlotMoves.family(image, root).stream())
                        .map(Volume::id)
                        .toList()
                : List.of();
    }
}
