package io.mirach.server.simulation.backup;

import io.mirach.model.backup.BackupId;
import io.mirach.server.simulation.world.SimulatedScheduler;
import java.util.List;

/** A backup as the model knows it. */
final class Taken {
    final BackupId id;
    final long atMs;
    final Disk disk;
    final Content content;

    /** The backups of its consistency group, itself included. */
    final List<Taken> set;

    boolean stored;
    long acknowledgedAtMs = Long.MAX_VALUE;
    boolean removed;

    /** Whether all that was promised for it has run out; see {@link Promises}. */
    boolean mayExpire;

    Taken(BackupId id, long atMs, Disk disk, Content content, List<Taken> set) {
        this.id = id;
        this.atMs = atMs;
        this.disk = disk;
        this.content = content;
        this.set = set;
    }

    static String show(BackupId id) {
        return id.chain().toString().substring(0, 8) + "/" + id.number();
    }

    /** In the seconds of the trace. */
    static String show(long atMs) {
        return (atMs - SimulatedScheduler.START.toEpochMilli()) / 1000.0 + " s";
    }

    @Override
    public String toString() {
        return show(id) + " of " + disk + " from " + show(atMs);
    }
}
