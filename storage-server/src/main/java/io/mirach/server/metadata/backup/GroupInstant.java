package io.mirach.server.metadata.backup;

import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Keeps the volumes of a consistency group, which are restored one by one, at one instant. Pure.
 *
 * @param tenant whose restores alone count; empty for all
 */
public record GroupInstant(Backups backups, ClusterImage image, Optional<String> tenant) {
    private record Restored(Volume volume, Backup backup) {}

    /**
     * Fails with CONFLICT if a restored volume waits for this one at another instant. Several
     * copies of a group may exist, so a backup that fills a gap in any of them is accepted.
     */
    public void require(Backup wanted) {
        List<Restored> all = restored();
        List<Restored> waiting =
                all.stream()
                        .filter(each -> areMates(each.backup(), wanted))
                        .filter(
                                mate ->
                                        count(all, mate.backup(), mate.backup().takenAtMs())
                                                > count(all, wanted, mate.backup().takenAtMs()))
                        .toList();
        if (waiting.isEmpty()
                || waiting.stream()
                        .anyMatch(mate -> mate.backup().takenAtMs() == wanted.takenAtMs())) {
            return;
        }
        Restored mate = waiting.get(waiting.size() - 1);
        Instant theirs = Instant.ofEpochMilli(mate.backup().takenAtMs());
        throw Edit.conflict(
                "backup %s of %s is from %s, but volume %s, of the same consistency group, was restored to %s"
                        .formatted(
                                wanted.id().number(),
                                wanted.volume().name(),
                                Instant.ofEpochMilli(wanted.takenAtMs()),
                                mate.volume().name(),
                                theirs),
                partner(mate.backup(), wanted)
                                .map(any -> "restore the same instant with --at " + theirs + "; ")
                                .orElse("")
                        + "if the volumes are not used together, add --alone");
    }

    /** The oldest first. A failed restore has left no volume. */
    private List<Restored> restored() {
        return backups.followers().values().stream()
                .filter(each -> !each.standby() && each.problem().isEmpty())
                .flatMap(
                        restore ->
                                image.volumes().find(restore.volumes().get(0)).stream()
                                        .filter(Volume::exists)
                                        .map(own -> new Restored(own, restore.backups().get(0))))
                .filter(each -> tenant.map(each.volume().project()::equals).orElse(true))
                .toList();
    }

    /** How many copies of a backup's volume are of that instant. */
    private long count(List<Restored> all, Backup of, long takenAtMs) {
        return all.stream()
                .map(Restored::backup)
                .filter(each -> each.takenAtMs() == takenAtMs)
                .filter(each -> areOfOneVolume(each.id().chain(), of.id().chain()))
                .count();
    }

    /** One direction suffices: a group goes on without a member that was deleted. */
    private boolean areMates(Backup one, Backup other) {
        return partner(one, other).isPresent() || partner(other, one).isPresent();
    }

    /** The backup of the second's volume that was taken together with the first. */
    private Optional<BackupId> partner(Backup first, Backup second) {
        return first.others().stream()
                .filter(id -> areOfOneVolume(id.chain(), second.id().chain()))
                .findFirst();
    }

    private boolean areOfOneVolume(UUID one, UUID other) {
        Chain first = backups.chains().get(one);
        Chain second = backups.chains().get(other);
        return one.equals(other)
                || (first != null && second != null && first.volume().equals(second.volume()));
    }
}
