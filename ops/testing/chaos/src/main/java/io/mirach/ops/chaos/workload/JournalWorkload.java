package io.mirach.ops.chaos.workload;

import io.mirach.model.SnapshotName;
import io.mirach.ops.chaos.cluster.BlockDevice.DeviceGoneException;
import io.mirach.ops.chaos.cluster.ChaosException;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.Footprint;
import io.mirach.ops.chaos.cluster.Gateway;
import io.mirach.ops.chaos.cluster.MountedVolume;
import io.mirach.ops.chaos.history.History;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A guest with an ext4 appends to a journal, each record synced before the next, and makes, renames
 * and deletes files meanwhile; its volume is snapshotted all the time. At the end each snapshot is
 * made a guest's disk: it must mount, be clean, and have a prefix of the journal.
 */
public final class JournalWorkload implements GatewayWorkload {
    private static final String VOLUME = "guest";
    private static final String JOURNAL = "journal";
    private static final long VOLUME_BYTES = 256L << 20;
    private static final int EXTENT_BYTES = 1 << 20;
    private static final int SNAPSHOTS = 200;
    private static final Duration SNAPSHOT_PAUSE = Duration.ofMillis(100);
    private static final Duration SNAPSHOTS_LIMIT = Duration.ofMinutes(10);

    private final Cluster cluster;
    private final Gateway gateway;
    private final MountedVolume disk;
    private final Guest guest;
    private final Taker taker = new Taker();
    private final Administrator administrator;
    private final AtomicLong issued = new AtomicLong();
    private final AtomicLong synced = new AtomicLong();
    private final List<Taken> snapshots = new CopyOnWriteArrayList<>();

    /**
     * A snapshot.
     *
     * @param syncedBefore the last record that was synced before it was asked for
     * @param issuedBefore the last one that was begun when it was there
     */
    private record Taken(String name, long syncedBefore, long issuedBefore) {}

    public JournalWorkload(Cluster cluster, History history, Random random) {
        this.cluster = cluster;
        this.gateway = cluster.newGateway();
        this.disk = cluster.newMount(gateway, VOLUME);
        this.guest = new Guest(history, new Random(random.nextLong()));
        this.administrator = new Administrator(cluster);
    }

    @Override
    public Gateway gateway() {
        return gateway;
    }

    @Override
    public void start() throws InterruptedException {
        cluster.createVolume(VOLUME, VOLUME_BYTES, EXTENT_BYTES);
        gateway.start();
        cluster.await("the gateway to answer", gateway::isListening);
        disk.format();
        guest.start();
        RestartingProgram.confirmAll(List.of(guest));
        taker.start();
        confirmAll();
    }

    @Override
    public void confirmAll() throws InterruptedException {
        gateway.requireAlive();
        RestartingProgram.confirmAll(List.of(guest, taker));
    }

    /** Its lives are one: it works on, whatever happens. */
    private final class Guest extends RestartingProgram {
        private static final int FILES = 40;
        private static final int MOST_FILE_BYTES = 40_000;

        private final History history;
        private final Random random;
        private Path mountPoint;
        private Optional<GuestJournal> journal = Optional.empty();

        Guest(History history, Random random) {
            super("guest");
            this.history = history;
            this.random = random;
        }

        @Override
        protected void live(Life life) throws InterruptedException {
            try {
                if (journal.isEmpty()) {
                    mountPoint = disk.mount();
                    journal = Optional.of(new GuestJournal(mountPoint.resolve(JOURNAL)));
                }
                do {
                    changeSomeFile();
                    History.Call call = history.beginWrite("guest", 0, 0);
                    long number = issued.incrementAndGet();
                    journal.get().append(number);
                    synced.set(number);
                    call.acknowledged();
                    life.confirmed();
                } while (life.goesOn());
            } catch (IOException | UncheckedIOException e) {
                if (!disk.isConnected()) {
                    throw new DeviceGoneException("the run was ended", e);
                }
                throw new PromiseBrokenException("a request of the guest failed: " + e);
            }
        }

        /** Not synced: the file system has always something of it under way. */
        private void changeSomeFile() throws IOException {
            Path file = file();
            if (Files.notExists(file)) {
                byte[] content = new byte[random.nextInt(MOST_FILE_BYTES)];
                random.nextBytes(content);
                Files.write(file, content);
            } else if (random.nextBoolean()) {
                Files.move(file, file(), StandardCopyOption.REPLACE_EXISTING);
            } else {
                Files.delete(file);
            }
        }

        private Path file() {
            return mountPoint.resolve("file-" + random.nextInt(FILES));
        }
    }

    private final class Taker extends RestartingProgram {
        Taker() {
            super("taker");
        }

        @Override
        protected void live(Life life) throws InterruptedException {
            do {
                take();
                life.confirmed();
                cluster.clock().pause(SNAPSHOT_PAUSE);
            } while (life.goesOn());
        }

        private void take() throws InterruptedException {
            String name = "s" + (snapshots.size() + 1);
            long[] before = new long[1];
            administrator.take(new SnapshotName(VOLUME, name), () -> before[0] = synced.get());
            snapshots.add(new Taken(name, before[0], issued.get()));
        }
    }

    /** Has enough snapshots taken, and looks at each. */
    @Override
    public String conclude() throws InterruptedException {
        long deadlineNanos = cluster.clock().nanoTime() + SNAPSHOTS_LIMIT.toNanos();
        while (snapshots.size() < SNAPSHOTS) {
            confirmAll();
            if (cluster.clock().nanoTime() - deadlineNanos > 0) {
                throw new ChaosException("only " + snapshots.size() + " snapshots were taken");
            }
        }
        taker.close();
        guest.close();
        disk.end();
        String taken = administrator.toString();
        Path folder = cluster.equipment().folder().resolve("snapshots");
        try {
            Files.createDirectories(folder);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        for (Taken snapshot : snapshots) {
            check(snapshot, folder);
        }
        return "%d records; %d snapshots mounted, clean, each with a prefix; %s"
                .formatted(synced.get(), snapshots.size(), taken);
    }

    private void check(Taken snapshot, Path folder) throws InterruptedException {
        String clone = "of-" + snapshot.name();
        administrator.cloneVolume(VOLUME, Optional.of(snapshot.name()), clone, () -> {});
        MountedVolume its = cluster.newMount(gateway, clone, folder);
        try {
            long last = GuestJournal.lastNumber(its.mountUnchecked().resolve(JOURNAL));
            if (last < snapshot.syncedBefore() || last > snapshot.issuedBefore()) {
                throw new PromiseBrokenException(
                        "the journal of %s ends with %d".formatted(snapshot, last));
            }
            its.unmountAndCheck();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + clone, e);
        } finally {
            its.end();
        }
        administrator.deleteVolume(clone);
    }

    @Override
    public long maxDescriptors() {
        return Footprint.MAX_DESCRIPTORS_OF_VOLUMES;
    }

    @Override
    public void close() {
        // First: the guest may wait for the disk.
        disk.close();
        guest.close();
        taker.close();
    }
}
