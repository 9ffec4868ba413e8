package io.mirach.server.metadata.backup;

import io.mirach.model.VolumeId;
import io.mirach.model.backup.BackupId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A demoted volume reopens only once its stores show that its final backups are final no more. */
public final class Reopening {
    private Reopening() {}

    /** The newest backups that may be published as final, by their store. */
    public static Map<String, List<BackupId>> toMark(Backups backups, VolumeId volume) {
        Map<String, List<BackupId>> byStore = new TreeMap<>();
        for (Schedule schedule : backups.schedulesOf(volume)) {
            if (schedule.demoted()) {
                byStore.put(
                        schedule.store(),
                        backups.chainsOf(schedule).stream()
                                .map(chain -> new BackupId(chain.id(), chain.lastNumber()))
                                .toList());
            }
        }
        return byStore;
    }

    static void apply(Edit edit, BackupChange.Reopen order) {
        if (!toMark(edit.backups(), order.volume()).values().stream()
                .allMatch(order.marked()::containsAll)) {
            throw Edit.superseded();
        }
        ScheduleChanges.demote(edit, order.volume(), false);
    }
}
