package io.mirach.server.move;

import io.mirach.model.VolumeId;
import io.mirach.server.chunk.service.ServedGroup;
import io.mirach.server.move.MoveMessages.Goal;
import io.mirach.server.move.MoveMessages.Task;
import java.util.Optional;

/** The purge of a group's leader, on the caller's thread. */
public final class Purges {
    private Purges() {}

    public static void run(ServedGroup group, VolumeId root, long version) {
        Task task = new Task(null, root, version, Goal.PURGE, Optional.empty());
        new SlotPurge(new MoveJob(group, task, () -> false)).run();
    }
}
