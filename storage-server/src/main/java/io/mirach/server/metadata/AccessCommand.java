package io.mirach.server.metadata;

import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Epoch;
import io.mirach.model.Export;
import io.mirach.model.VolumeId;
import java.util.List;

/** Changes of who may use a volume, and where it is offered. */
public sealed interface AccessCommand extends MetaCommand {
    /**
     * Revokes who is in the way, if that may be, and reserves; reply: the epoch.
     *
     * @param force revoke whoever is in the way
     * @param migrationWindowMs positive for a live migration from the present holder
     * @param expired those whose term was over by the leader's clock when it logged this: they are
     *     revoked if they are in the way
     */
    record Attach(
            VolumeId volume,
            Attachment.Mode mode,
            String gateway,
            String host,
            String ownerProofSha256,
            boolean force,
            long migrationWindowMs,
            List<Epoch> expired,
            long grantedAtMs)
            implements AccessCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return AttachmentChanges.attach(state, image, this);
        }
    }

    /** Every placement group of the volume admits what that version names, and nobody else. */
    record AdmissionInstalled(VolumeId volume, long version) implements AccessCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return AttachmentChanges.admitted(state, image, this);
        }
    }

    /** Its holder gives the epoch back; no change if it has no right any more. */
    record Release(VolumeId volume, Epoch epoch) implements AccessCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return AttachmentChanges.release(state, image, this);
        }
    }

    /** Takes a volume, and the order to offer it, from a gateway. */
    record Revoke(VolumeId volume, String gateway, String reason) implements AccessCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return AttachmentChanges.revoke(state, image, this);
        }
    }

    /**
     * Ends that migration, in favour of its destination if that is admitted. Below level 7 it
     * stands in for {@link Arrive}.
     *
     * @param expired as in {@link Attach}
     */
    record EndMigration(VolumeId volume, long migration, List<Epoch> expired)
            implements AccessCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return AttachmentChanges.endMigration(state, image, this);
        }
    }

    /** The destination of a migration is about to write: revokes the source, with its order. */
    record Arrive(VolumeId volume, Epoch epoch) implements AccessCommand {
        @Override
        public int level() {
            return ClusterLevel.SAFE_DEFAULTS;
        }

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return Migrations.arrive(state, image, this);
        }
    }

    /**
     * Orders a gateway to offer a volume.
     *
     * @param force revoke whoever is in the way of it, first of all
     * @param migrationWindowMs as in {@link Attach}
     * @param expired as in {@link Attach}
     */
    record SetExport(Export export, boolean force, long migrationWindowMs, List<Epoch> expired)
            implements AccessCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ExportChanges.set(state, image, this);
        }
    }

    /** The same, but it takes force to change the mode of an attachment: that ends its sessions. */
    record SetExportKeepingMode(SetExport order) implements AccessCommand {

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ExportChanges.refusalOfAnotherMode(state, image, order)
                    .orElseGet(() -> order.apply(state, image));
        }

        @Override
        public String described() {
            return order.described();
        }
    }

    /** Withdraws the order; calls a migration to that gateway off. */
    record RemoveExport(VolumeId volume, String gateway) implements AccessCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ExportChanges.remove(state, image, this);
        }
    }
}
