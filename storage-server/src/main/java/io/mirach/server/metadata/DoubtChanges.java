package io.mirach.server.metadata;

import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.Doubt;
import io.mirach.model.Export;
import io.mirach.model.RecoveredHead;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.backup.Acceptance;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Changes of a volume's {@link Doubt}. Placement groups enforce the mark: they admit the volume's
 * attachments only as readers. Pure.
 */
@NullMarked
public final class DoubtChanges {
    private DoubtChanges() {}

    static MetaTransition recover(
            MetaState state, ClusterImage image, GroupCommand.RecoverGroup order) {
        MetaTransition done = order.apply(state, image);
        MetaState next = done.next();
        if (next.version() == state.version()) {
            return done;
        }
        return mark(
                next,
                next.image().orElseThrow().volumes().values().stream()
                        .filter(volume -> MoveChanges.isHit(next, volume, order.placementGroup())),
                order.appliedIndex() < 0 ? Doubt.Cause.PG_EMPTIED : Doubt.Cause.PG_RECOVERED);
    }

    static MetaTransition takeStock(MetaState state, ClusterImage image) {
        if (state.recovery().map(MetaRecovery::stockTaken).orElse(true)) {
            return MetaTransition.unchanged(state);
        }
        long generation = MetaGeneration.of(image.metaGroupId());
        MetaState next = new RecoveryCommand.StockTaken().apply(state, image).next();
        return mark(
                next,
                next.image().orElseThrow().volumes().values().stream()
                        .filter(volume -> volume.id().value() < generation),
                Doubt.Cause.CLUSTER_RECOVERED);
    }

    static MetaTransition mark(MetaState state, Stream<Volume> volumes, Doubt.Cause cause) {
        ClusterImage image = state.image().orElseThrow();
        List<Volume> marked =
                volumes.filter(volume -> volume.state() != Volume.State.DELETING)
                        .map(volume -> Doubt.marked(volume, cause, image.version() + 1))
                        .map(
                                volume ->
                                        cause == Doubt.Cause.ONE_REPLICA
                                                ? volume
                                                : RecoveredHead.noted(volume))
                        .toList();
        return marked.isEmpty()
                ? MetaTransition.unchanged(state)
                : MetaTransition.to(state, ImageEdit.put(image, marked));
    }

    static MetaTransition repair(MetaState state, ClusterImage image, DoubtCommand.Repair order) {
        return image.volumes()
                .find(order.volume())
                .filter(volume -> Doubt.of(volume).isPresent())
                .map(volume -> Doubt.writtenBy(volume, Optional.of(order.gateway())))
                .map(volume -> MetaTransition.to(state, ImageEdit.put(image, volume)))
                .orElseGet(() -> MetaTransition.unchanged(state));
    }

    static MetaTransition accept(MetaState state, ClusterImage image, DoubtCommand.Accept order) {
        Volume volume = image.volumes().get(order.volume());
        if (volume == null || !volume.hasItsName()) {
            return VolumeChanges.noSuchVolume(state, order.volume());
        }
        // Until it is open again, nobody can have checked it.
        Optional<MetaTransition> notOpen = SnapshotChanges.notOpen(state, volume);
        if (notOpen.isPresent()) {
            return notOpen.get();
        }
        Optional<Doubt> doubt = Doubt.of(volume);
        if (doubt.isEmpty()) {
            return MetaTransition.unchanged(state);
        }
        if (doubt.get().markedIn() != order.markedIn()) {
            return MetaTransition.refuse(
                    state,
                    ErrorCode.CONFLICT,
                    "volume " + volume.name() + " was marked again meanwhile",
                    doubt.get().remedy(volume.name()));
        }
        BackupEdit edit = new BackupEdit(state);
        try {
            Acceptance.byPerson(edit, volume, order.atMs(), order.seed());
            return edit.done(0);
        } catch (MirachException e) {
            return MetaTransition.refuse(state, e.code(), e.getMessage(), e.remedy());
        }
    }

    static MetaTransition acceptLostWrites(
            MetaState state, ClusterImage image, DoubtCommand.AcceptLostWrites order) {
        Predicate<Volume> isHit =
                volume ->
                        volume.state() != Volume.State.DELETING
                                && MoveChanges.isHit(state, volume, order.placementGroup());
        ClusterImage next = RecoveryChanges.withoutDigests(image, isHit);
        List<Volume> hit =
                next.volumes().values().stream().filter(isHit).map(RecoveredHead::noted).toList();
        if (hit.isEmpty()) {
            return MetaTransition.unchanged(state);
        }
        BackupEdit edit = new BackupEdit(MetaTransition.to(state, ImageEdit.put(next, hit)).next());
        hit.stream()
                .map(Volume::id)
                .sorted()
                .forEach(id -> Acceptance.beginChains(edit, id, order.atMs(), order.seed()));
        return edit.done(0);
    }

    /**
     * What any command has made, and what follows for marked volumes: a repair ends with its
     * export, and placement groups get a new admission if other attachments may write.
     */
    static MetaTransition followed(MetaState before, MetaTransition done) {
        ClusterImage was = before.image().orElseThrow();
        MetaState state = done.next();
        for (VolumeId id : new TreeSet<>(state.image().orElseThrow().volumesChangedSince(was))) {
            ClusterImage image = state.image().orElseThrow();
            Volume old = was.volumes().get(id);
            Volume volume = image.volumes().get(id);
            if (old == null || volume == null) {
                continue;
            }
            VolumeAccess access = image.accessTo(id);
            if (Doubt.of(volume)
                    .flatMap(Doubt::writer)
                    .filter(writer -> was.accessTo(id).exportAt(writer).isPresent())
                    .filter(writer -> access.exportAt(writer).isEmpty())
                    .isPresent()) {
                volume = Doubt.writtenBy(volume, Optional.empty());
                image = ImageEdit.put(image, volume);
                state = state.with(image, state.counters());
            }
            if (!writers(old, access).equals(writers(volume, access))) {
                state = AttachmentChanges.toAdmit(state, image, access).next();
            }
        }
        return state.version() == done.next().version()
                ? done
                : new MetaTransition(state, MetaReply.ok(state.version(), done.reply().id()));
    }

    private static List<Attachment> writers(Volume volume, VolumeAccess access) {
        return access.held().filter(held -> Doubt.allowsWrites(volume, held)).toList();
    }

    /**
     * For the leader. Fails if a request would give a marked volume to a guest that expects to
     * write: that guest would start, and then get I/O errors.
     */
    public static void requireNoWriter(MetaCommand request, MetaState state) {
        if (!CommandParts.of(request, DoubtCommand.Repair.class).isEmpty()) {
            return;
        }
        Stream.concat(
                        CommandParts.of(request, Export.class).stream()
                                .filter(export -> export.mode().writes())
                                .map(Export::volume),
                        CommandParts.of(request, HostCommand.Order.class).stream()
                                .filter(order -> order.mode().writes())
                                .map(HostCommand.Order::volume))
                .flatMap(id -> state.image().orElseThrow().volumes().find(id).stream())
                // A standby or a restore has a refusal of its own.
                .filter(volume -> state.backups().followerOf(volume.id()).isEmpty())
                .forEach(DoubtChanges::requireAccepted);
    }

    private static void requireAccepted(Volume volume) {
        Optional<Doubt> doubt = Doubt.of(volume);
        if (doubt.isPresent()) {
            throw new MirachException(ErrorCode.CONFLICT, doubt.get().detail(volume.name()))
                    .withRemedy(doubt.get().remedy(volume.name()));
        }
    }
}
