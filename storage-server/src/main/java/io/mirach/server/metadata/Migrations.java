package io.mirach.server.metadata;

import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.Epoch;
import io.mirach.model.Migration;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.protocol.ErrorCode;
import java.util.List;
import java.util.Optional;

/** Live migrations between gateways, and between hosts. Pure. */
final class Migrations {
    private Migrations() {}

    /** Why a volume cannot be migrated to that gateway; empty if it can. */
    static Optional<MetaTransition> refusal(
            MetaState state, Volume volume, VolumeAccess access, String to, Attachment.Mode mode) {
        if (mode != Attachment.Mode.READ_WRITE) {
            return refuse(
                    state, ErrorCode.INVALID_ARGUMENT, "only a read-write attachment migrates", "");
        }
        if (access.migration().filter(m -> !m.to().equals(to)).isPresent()) {
            Migration running = access.migration().get();
            return refuse(
                    state,
                    ErrorCode.CONFLICT,
                    "volume "
                            + volume.name()
                            + " is migrating from gateway "
                            + running.from()
                            + " to "
                            + running.to(),
                    "first run 'mirach detach "
                            + volume.name()
                            + " --gateway NAME' for the one where the guest does not run");
        }
        List<Attachment> others = access.held().filter(a -> !a.gateway().equals(to)).toList();
        if (others.stream().anyMatch(a -> a.mode() != Attachment.Mode.READ_WRITE)) {
            return refuse(
                    state,
                    ErrorCode.CONFLICT,
                    "volume "
                            + volume.name()
                            + " is "
                            + AttachmentChanges.holders(others)
                            + ": only an exclusive read-write attachment migrates",
                    "attach it in the same mode, without --migrate");
        }
        return Optional.empty();
    }

    private static Optional<MetaTransition> refuse(
            MetaState state, ErrorCode code, String detail, String remedy) {
        return Optional.of(MetaTransition.refuse(state, code, detail, remedy));
    }

    /** With a migration from the present holder to that gateway, unless there is one already. */
    static VolumeAccess begun(VolumeAccess access, long id, String to, long windowMs) {
        return access.held()
                .filter(a -> access.migration().isEmpty() && !a.gateway().equals(to))
                .findFirst()
                .map(
                        a ->
                                access.withMigration(
                                        Optional.of(new Migration(id, a.gateway(), to, windowMs))))
                .orElse(access);
    }

    /**
     * The migration that the volume has after a host's order; if any, no other host is in its way.
     */
    static Optional<Migration> ofHost(
            VolumeAccess access, HostCommand.Order order, boolean migrates, long id) {
        String host = order.host();
        if (order.force() || order.mode() != Attachment.Mode.READ_WRITE) {
            return Optional.empty();
        }
        if (!migrates || access.hosts().size() != 1) {
            // A repetition never turns it around: the running guest's next write would fence the
            // other.
            return access.migrationOfHosts().filter(m -> access.orderOf(host).isPresent());
        }
        return Optional.of(access.hosts().get(0))
                .filter(other -> other.mode() == order.mode() && !other.host().equals(host))
                .map(source -> new Migration(id, source.host(), host, Long.MAX_VALUE));
    }

    /**
     * A shared host that is the volume's only user becomes its exclusive one. It keeps its
     * subsystem and its epoch, so its guest notices nothing.
     */
    static VolumeAccess madeExclusive(VolumeAccess access) {
        if (access.hosts().size() != 1
                || access.hosts().get(0).mode() != Attachment.Mode.SHARED
                || !access.exports().isEmpty()
                || access.held().anyMatch(a -> a.nqn().isEmpty())) {
            return access;
        }
        return access.withHost(access.hosts().get(0).inMode(Attachment.Mode.READ_WRITE))
                .withAttachments(
                        access.attachments().stream()
                                .map(a -> a.held() ? a.inMode(Attachment.Mode.READ_WRITE) : a)
                                .toList());
    }

    static MetaTransition arrive(
            MetaState state, ClusterImage image, AccessCommand.Arrive command) {
        VolumeAccess before = image.accessTo(command.volume());
        Optional<Attachment> own = before.attachment(command.epoch()).filter(Attachment::held);
        if (own.isEmpty()) {
            return MetaTransition.refuse(state, ErrorCode.FENCED, "the migration was called off");
        }
        if (!before.isDestination(own.get())) {
            return MetaTransition.unchanged(state);
        }
        Migration migration = before.migration().orElseThrow();
        VolumeAccess after =
                before.migrationOfHosts().isPresent()
                        ? before.withoutHosts(order -> order.host().equals(migration.from()))
                        : Evictions.without(
                                before,
                                migration.from(),
                                "its guest has migrated to gateway " + migration.to());
        return AttachmentChanges.toAdmit(state, image, after);
    }

    /** Whoever of the two leaves ends it: the other goes on alone. */
    static VolumeAccess endedBy(VolumeAccess access, List<String> leaving) {
        return access.migration()
                        .filter(m -> leaving.contains(m.from()) || leaving.contains(m.to()))
                        .isPresent()
                ? access.withMigration(Optional.empty())
                : access;
    }

    /**
     * The first gateway is revoked if the second is admitted everywhere. If it is not, nothing can
     * run there yet; if it is not heard while the first is, nothing runs there any more: then the
     * first keeps the volume.
     *
     * @param expired those that are not heard
     */
    static VolumeAccess ended(VolumeAccess access, Migration migration, List<Epoch> expired) {
        boolean firstLives =
                access.heldBy(migration.from())
                        .filter(a -> !expired.contains(a.epoch()))
                        .isPresent();
        boolean arrived =
                access.heldBy(migration.to())
                        .filter(a -> a.state() == Attachment.State.LIVE)
                        .filter(a -> !firstLives || !expired.contains(a.epoch()))
                        .isPresent();
        String leaving = arrived ? migration.from() : migration.to();
        String why =
                arrived
                        ? "the window of its migration to gateway " + migration.to() + " is over"
                        : "it did not arrive within the window of its migration from gateway "
                                + migration.from();
        return access.releasing(a -> a.gateway().equals(leaving), why)
                .withoutExports(e -> e.gateway().equals(leaving))
                .withMigration(Optional.empty());
    }
}
