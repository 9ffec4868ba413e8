package io.mirach.server.metadata;

import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.Export;
import io.mirach.model.HostOrder;
import io.mirach.model.ShellWord;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.protocol.ErrorCode;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Changes of the orders to offer volumes. Pure. */
final class ExportChanges {
    private ExportChanges() {}

    static MetaTransition set(
            MetaState state, ClusterImage image, AccessCommand.SetExport command) {
        Export export = command.export();
        Volume volume = image.volumes().get(export.volume());
        if (volume == null || !volume.exists()) {
            return VolumeChanges.noSuchVolume(state, export.volume());
        }
        if (!image.gateways().containsKey(export.gateway())) {
            return MetaTransition.refuse(
                    state,
                    ErrorCode.NO_SUCH_GATEWAY,
                    "no gateway is named '" + export.gateway() + "'",
                    "mirach gateway ls");
        }
        Predicate<HostOrder> hosts = HostChanges.against(export.mode());
        VolumeAccess known = image.accessTo(export.volume());
        VolumeAccess before =
                ReservationChanges.clearedBy(
                        command.force(), export.mode(), known.withoutHosts(hosts));
        boolean migrates = command.migrationWindowMs() > 0;
        Optional<MetaTransition> refusal =
                ReservationChanges.inUse(state, volume, known, export.mode(), command.force())
                        .or(() -> HostChanges.inUse(state, volume, known, hosts, command.force()))
                        .or(
                                () ->
                                        migrates
                                                ? migrationRefusal(state, volume, before, export)
                                                : Optional.empty());
        if (refusal.isPresent()) {
            return refusal.get();
        }
        List<Attachment> inTheWay =
                migrates
                        ? List.of()
                        : AttachmentChanges.rivals(
                                        before, export.gateway(), export.mode(), command.force())
                                .toList();
        refusal =
                AttachmentChanges.inUse(
                        state, volume, inTheWay, command.force(), command.expired());
        if (refusal.isPresent()) {
            return refusal.get();
        }
        VolumeAccess after =
                AttachmentChanges.revoked(
                        before,
                        inTheWay,
                        AttachmentChanges.reason(command.force(), export.gateway()));
        // Those of gateways that were in the way are withdrawn by now; another may come any time.
        Predicate<Export> inConflict = conflicting(after, export, migrates);
        return inUse(state, volume, after, inConflict, command.force())
                .orElseGet(
                        () ->
                                moved(
                                        state,
                                        image,
                                        known,
                                        after.withoutExports(inConflict),
                                        command));
    }

    /** VOLUME_IN_USE if an order is in the way, unless by force. */
    static Optional<MetaTransition> inUse(
            MetaState state,
            Volume volume,
            VolumeAccess access,
            Predicate<Export> inTheWay,
            boolean force) {
        return access.exports().stream()
                .filter(export -> !force && inTheWay.test(export))
                .findFirst()
                .map(
                        other ->
                                MetaTransition.refuse(
                                        state,
                                        ErrorCode.VOLUME_IN_USE,
                                        ordered(other, volume),
                                        "remove that export with 'mirach detach "
                                                + volume.name()
                                                + " --gateway "
                                                + ShellWord.of(other.gateway())
                                                + "', or add --force to this attach"));
    }

    static Optional<MetaTransition> refusalOfAnotherMode(
            MetaState state, ClusterImage image, AccessCommand.SetExport command) {
        Export export = command.export();
        VolumeAccess access = image.accessTo(export.volume());
        if (access.exportAt(export.gateway()).filter(e -> e.mode() == export.mode()).isPresent()) {
            // A repetition: the gateway has this order already.
            return Optional.empty();
        }
        return access.heldBy(export.gateway())
                .filter(held -> held.mode() != export.mode())
                .flatMap(
                        held ->
                                AttachmentChanges.inUse(
                                        state,
                                        image.volumes().get(export.volume()),
                                        List.of(held),
                                        command.force(),
                                        command.expired()));
    }

    private static Predicate<Export> conflicting(
            VolumeAccess access, Export export, boolean migrates) {
        return other ->
                !other.gateway().equals(export.gateway())
                        && !other.mode().goesWith(export.mode())
                        && !migrates
                        && (other.mode() != Attachment.Mode.READ_WRITE
                                || export.mode() != Attachment.Mode.READ_WRITE
                                || !access.migratesBetween(other.gateway(), export.gateway()));
    }

    private static MetaTransition moved(
            MetaState state,
            ClusterImage image,
            VolumeAccess before,
            VolumeAccess cleared,
            AccessCommand.SetExport command) {
        MetaState.Counters counters = state.counters();
        long number = counters.nextAdmission();
        Export asked = command.export();
        Export export =
                new Export(
                        asked.volume(),
                        asked.gateway(),
                        asked.mode(),
                        number,
                        asked.audience(),
                        Optional.empty());
        VolumeAccess after = cleared.withExport(export);
        if (command.migrationWindowMs() > 0) {
            after = Migrations.begun(after, number, export.gateway(), command.migrationWindowMs());
        }
        return after.attachments().equals(before.attachments())
                ? MetaTransition.to(
                        state, ImageEdit.put(image, after), counters.afterAdmission(), 0)
                : AttachmentChanges.toAdmit(state, image, after);
    }

    /** An order waits for its gateway: unlike one that attaches, it must have someone to follow. */
    private static Optional<MetaTransition> migrationRefusal(
            MetaState state, Volume volume, VolumeAccess access, Export export) {
        if (access.held().allMatch(a -> a.gateway().equals(export.gateway()))) {
            return Optional.of(
                    MetaTransition.refuse(
                            state,
                            ErrorCode.NOT_ATTACHED,
                            "volume "
                                    + volume.name()
                                    + " is not attached at another gateway: there is nothing to"
                                    + " migrate",
                            "attach it without --migrate"));
        }
        return Migrations.refusal(state, volume, access, export.gateway(), export.mode());
    }

    static MetaTransition remove(
            MetaState state, ClusterImage image, AccessCommand.RemoveExport command) {
        VolumeAccess before = image.accessTo(command.volume());
        VolumeAccess after = before.withoutExports(e -> e.gateway().equals(command.gateway()));
        boolean callsOff =
                before.migration().filter(m -> m.to().equals(command.gateway())).isPresent();
        if (callsOff) {
            // At once: it may be dead, and the source is to go on alone.
            after =
                    after.releasing(
                                    a -> a.gateway().equals(command.gateway()),
                                    "the migration to it was called off")
                            .withMigration(Optional.empty());
        }
        if (after.equals(before)) {
            return MetaTransition.unchanged(state);
        }
        return after.attachments().equals(before.attachments())
                ? MetaTransition.to(state, ImageEdit.put(image, after))
                : AttachmentChanges.toAdmit(state, image, after);
    }

    static String ordered(Export export, Volume volume) {
        return "gateway " + export.gateway() + " is assigned to export " + volume.name();
    }
}
