package io.mirach.server.admin.backup;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.BackupId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Reopening;
import java.util.List;
import java.util.Map;

/** What the primary site does to keep its volumes. */
record Handovers(BackupDesk desk) {

    /**
     * @param force whether to do without the marks in the stores
     */
    void undoDemotion(VolumeId volume, boolean force) {
        if (force || desk.leader().isDryRun()) {
            desk.change(new BackupChange.Demote(volume, false));
            return;
        }
        while (true) {
            Map<String, List<BackupId>> marks = Reopening.toMark(desk.backups(), volume);
            marks.forEach(this::mark);
            try {
                desk.change(
                        new BackupChange.Reopen(
                                volume, marks.values().stream().flatMap(List::stream).toList()));
                return;
            } catch (MirachException e) {
                // FENCED: the final backup has begun meanwhile, and needs a mark too.
                if (e.code() != ErrorCode.FENCED) {
                    throw e;
                }
            }
        }
    }

    private void mark(String store, List<BackupId> backups) {
        try {
            desk.ask(
                    new BackupJob.MarkReopened(desk.backups().store(store), backups),
                    Boolean.class);
        } catch (MirachException e) {
            throw new MirachException(
                            e.code(),
                            "the volumes stay demoted, since standbys cannot be told through store "
                                    + store
                                    + ": "
                                    + e.getMessage(),
                            e)
                    .withRemedy(
                            "retry, or add --force; until the next backup, a promotion may then wrongly report that nothing is lost");
        }
    }

    /**
     * Dismisses only successors that were reported, so that the person could know of them.
     *
     * @param before the volumes began new chains on request
     */
    void endSplits(Backups before, List<VolumeId> volumes) {
        for (VolumeId volume : volumes) {
            for (Chain chain : before.chainsOf(volume)) {
                if (chain.split().isPresent()) {
                    desk.change(
                            new BackupChange.DismissSuccessor(
                                    volume, chain.split().get().successor()));
                }
            }
        }
    }
}
