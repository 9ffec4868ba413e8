package io.mirach.ops.chaos.workload.nvme;

import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.Footprint;
import io.mirach.ops.chaos.history.History;
import io.mirach.ops.chaos.workload.Workload;

/**
 * A Linux guest has a volume as its disk, by two paths, and keeps fio at work on it. The history
 * gets only how long the longest request took.
 */
public final class NvmeWorkload implements Workload {
    private final History history;
    private final HostDisk disk;
    private final GuestLoad load;
    private final LateWrites lateWrites;

    /**
     * @param kernel as {@code ops/testing/guest/kernel} takes it
     */
    public NvmeWorkload(Cluster cluster, History history, String kernel) {
        this.history = history;
        this.disk = new HostDisk(cluster, kernel);
        this.load = new GuestLoad(disk);
        this.lateWrites = new LateWrites(disk);
    }

    public HostDisk disk() {
        return disk;
    }

    /** Ends the load until {@link #confirmAll}. */
    public LateWrites idle() throws InterruptedException {
        load.finish();
        return lateWrites;
    }

    @Override
    public void start() throws InterruptedException {
        disk.start();
        load.start();
    }

    @Override
    public void confirmAll() throws InterruptedException {
        disk.awaitServing(disk.paths());
        load.finish();
        history.unrecordedWriteTook(load.takeLongest().toNanos());
        load.start();
    }

    @Override
    public String conclude() throws InterruptedException {
        load.finish();
        return "Linux %s wrote and read back %d passes of %d MiB; %s"
                .formatted(
                        disk.guest.run("uname -r"),
                        load.passes(),
                        GuestLoad.PASS_MIB,
                        new DiskChecks(disk).all());
    }

    @Override
    public long maxDescriptors() {
        return Footprint.MAX_DESCRIPTORS_OF_VOLUMES;
    }

    @Override
    public void close() {
        disk.guest.close();
    }
}
