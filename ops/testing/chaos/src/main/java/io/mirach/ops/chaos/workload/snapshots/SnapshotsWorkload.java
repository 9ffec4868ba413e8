package io.mirach.ops.chaos.workload.snapshots;

import io.mirach.client.transport.EventLoops;
import io.mirach.model.Block;
import io.mirach.model.Slot;
import io.mirach.model.Volume;
import io.mirach.ops.chaos.cluster.BlockDevice.DeviceGoneException;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.Footprint;
import io.mirach.ops.chaos.cluster.Gateway;
import io.mirach.ops.chaos.history.History;
import io.mirach.ops.chaos.workload.GatewayWorkload;
import io.mirach.ops.chaos.workload.NbdDisk;
import io.mirach.ops.chaos.workload.RestartingProgram;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * A volume that writers fill over NBD, while a {@link SnapshotKeeper} takes snapshots of it all the
 * time, clones, deletes and returns to them.
 */
public final class SnapshotsWorkload implements GatewayWorkload {
    static final String VOLUME = "origin";
    static final Duration CONNECT_PAUSE = Duration.ofMillis(200);

    private static final int EXTENT_BYTES = Volume.MIN_EXTENT_BYTES;
    private static final int BLOCKS = Slot.COUNT * EXTENT_BYTES / Block.BYTES;
    private static final int WRITERS = 4;

    private final Cluster cluster;
    private final History history;
    private final Gateway gateway;
    private final EventLoops loops = EventLoops.start("chaos-snapshots", 1);
    private final SharedHead head = new SharedHead(new WrittenVolume(0, VolumeImage.empty(BLOCKS)));
    private final List<Writer> writers = new ArrayList<>();
    private final SnapshotKeeper keeper;

    public SnapshotsWorkload(Cluster cluster, History history, Random random) {
        this.cluster = cluster;
        this.history = history;
        this.gateway = cluster.newGateway();
        for (int share = 0; share < WRITERS; share++) {
            writers.add(new Writer(share, new Random(random.nextLong())));
        }
        this.keeper =
                new SnapshotKeeper(
                        cluster, gateway, loops, head, history, new Random(random.nextLong()));
    }

    @Override
    public Gateway gateway() {
        return gateway;
    }

    @Override
    public void start() throws InterruptedException {
        cluster.createVolume(VOLUME, (long) BLOCKS * Block.BYTES, EXTENT_BYTES);
        gateway.start();
        cluster.await("the gateway to answer", gateway::isListening);
        writers.forEach(Writer::start);
        keeper.start();
        confirmAll();
    }

    @Override
    public void confirmAll() throws InterruptedException {
        gateway.requireAlive();
        List<RestartingProgram> all = new ArrayList<>(writers);
        all.add(keeper);
        RestartingProgram.confirmAll(all);
    }

    @Override
    public String conclude() throws InterruptedException {
        keeper.deleteAll();
        return keeper.toString();
    }

    @Override
    public long maxDescriptors() {
        return Footprint.MAX_DESCRIPTORS_OF_VOLUMES;
    }

    /** Writes a share of the blocks, and connects anew when the disk is gone. */
    private final class Writer extends RestartingProgram {
        private final String name;
        private final int share;
        private final Random random;
        private Optional<WrittenVolume> known = Optional.empty();
        private VolumeWriter writer;
        private Optional<NbdDisk> connection = Optional.empty();

        Writer(int share, Random random) {
            super("writer-" + share);
            this.name = "writer-" + share;
            this.share = share;
            this.random = random;
        }

        @Override
        protected void live(Life life) throws InterruptedException {
            head.beginUse(this::disconnect);
            try {
                NbdDisk disk = connect();
                WrittenVolume written = head.written();
                if (known.filter(one -> one == written).isEmpty()) {
                    known = Optional.of(written);
                    writer = new VolumeWriter(name, written, share, WRITERS, history, random);
                }
                writer.recover(VolumeImage.read(disk, VOLUME, BLOCKS));
                do {
                    writer.write(disk);
                    life.confirmed();
                    writer.read(disk);
                } while (life.goesOn() && !head.isWanted());
            } catch (DeviceGoneException e) {
                disconnect();
                cluster.clock().pause(CONNECT_PAUSE);
            } finally {
                head.endUse();
            }
        }

        /** Stays connected over its lives, so that the gateway keeps the volume attached. */
        private NbdDisk connect() throws InterruptedException {
            if (connection.isEmpty()) {
                connection = Optional.of(new NbdDisk(gateway.uri(VOLUME), loops));
            }
            return connection.get();
        }

        private void disconnect() {
            connection.ifPresent(NbdDisk::close);
            connection = Optional.empty();
        }
    }

    @Override
    public void close() {
        keeper.close();
        writers.forEach(Writer::close);
        loops.close();
    }
}
