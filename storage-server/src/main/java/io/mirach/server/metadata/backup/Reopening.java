package io.mirach.server.metadata.backup;

import io.mirach.model.VolumeId;
import io.mirach.model.backup.BackupId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A demoted volume reopens only once its stores show that its final backups are final no more. */
public final class Reopening {
    /** The highest number that a mark can have. */
    private static final long ALL_BACKUPS = 999_999_999_999_999_999L;

    private Reopening() {}

    /**
     * The newest backups that may be published as final, by their store. A standby may still follow
     * an earlier chain, whose end only a worker with its key can record.
     */
    public static Map<String, List<BackupId>> toMark(Backups backups, VolumeId volume) {
        Map<String, List<BackupId>> byStore = new TreeMap<>();
        demoted(backups, volume)
                .forEach(
                        present ->
                                backups.chainsOf(present.volume()).stream()
                                        .filter(chain -> chain.store().equals(present.store()))
                                        .flatMap(chain -> newest(chain).stream())
                                        .forEach(
                                                byStore.computeIfAbsent(
                                                                present.store(),
                                                                store -> new ArrayList<>())
                                                        ::add));
        return byStore;
    }

    private static Stream<Chain> demoted(Backups backups, VolumeId volume) {
        return backups.schedulesOf(volume).stream()
                .filter(Schedule::demoted)
                .flatMap(schedule -> backups.chainsOf(schedule).stream());
    }

    private static Optional<BackupId> newest(Chain chain) {
        Optional<BackupId> last = Optional.of(new BackupId(chain.id(), chain.lastNumber()));
        return switch (chain.phase()) {
            case SCHEDULED, ENDED -> last;
            // A mark would outlast the removal of a chain that has nothing to remove.
            case REMOVING -> last.filter(any -> chain.lastNumber() > 0);
            // The store may have backups that the cluster does not remember.
            case FROZEN -> Optional.of(new BackupId(chain.id(), ALL_BACKUPS));
        };
    }

    static void apply(Edit edit, BackupChange.Reopen order) {
        // Only these can gain backups. A chain that has ended since the marks has a new one here.
        if (!demoted(edit.backups(), order.volume())
                .flatMap(chain -> newest(chain).stream())
                .allMatch(order.marked()::contains)) {
            throw Edit.superseded();
        }
        ScheduleChanges.demote(edit, order.volume(), false);
    }
}
