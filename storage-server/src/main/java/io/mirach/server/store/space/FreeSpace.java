package io.mirach.server.store.space;

import io.mirach.protocol.cluster.WriteGate;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.FileStores;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the room on a data dir's disk, so that writes are refused before the Raft log or RocksDB
 * runs out of it: that would end the process. What is kept back is enough to go on logging
 * discards, deletions and fences, to flush, and to compact. Space is granted before it is written,
 * so that all groups together cannot take more than there is. Thread-safe; only {@link #measure},
 * {@link #cleanerBytes} and {@link #spend} block.
 */
public final class FreeSpace implements AutoCloseable {
    /** How much of a large disk may be live data. */
    public static final int MAX_LIVE_PERCENT = 85;

    /** Measures the disk. */
    interface Probe {
        long usableBytes() throws IOException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(FreeSpace.class);
    // A disk takes some 10 to 100 MiB meanwhile, and asking costs a few microseconds.
    private static final long INTERVAL_MS = 100;
    private static final int INTERVALS_PER_REMINDER = 10;
    // Writers stop waiting for a cleaner that frees nothing for a minute.
    static final int PATIENT_INTERVALS = 600;
    // For so long, a full disk stays full though its logs give a little back.
    static final int REFUSING_INTERVALS = 300;
    // A disk is idle after a minute in which it was given no more than the logs of quiet guests.
    static final int IDLE_INTERVALS = 600;
    private static final long IDLE_BYTES = 16 << 20;
    private static final long PROGRESS_BYTES = 1 << 20;
    // For RocksDB's manifest and the small files of Raft.
    private static final long SLACK_BYTES = 4 << 20;

    private final Path dir;
    private final Probe probe;
    private final RoomLimits limits;
    private final long totalBytes;
    private final ScheduledExecutorService executor;
    private final List<Runnable> watchers = new CopyOnWriteArrayList<>();
    private volatile long usableBytes;
    private volatile Room room = Room.AMPLE;
    private volatile WriteGate gate = WriteGate.OPEN;
    private volatile Garbage garbage = Garbage.NONE;
    private volatile long writtenBytes;
    private volatile long quietIntervals;
    private final List<Runnable> idlers = new CopyOnWriteArrayList<>();
    private final List<Runnable> reminded = new CopyOnWriteArrayList<>();
    // A grant counts for the rest of its interval and all of the next. By then it is measured.
    private final AtomicLong grantedBytes = new AtomicLong();
    private final Object measuring = new Object();
    private final AtomicLong spendingBytes = new AtomicLong();
    // All below under this.
    private long expiringBytes;
    private long returningBytes;
    private long movedBytes;
    private long stalledIntervals;
    private long fullIntervals;
    private long busyAtBytes;
    // Both confined to the executor.
    private Room toldRoom;
    private long intervals;

    FreeSpace(Path dir, Probe probe, RoomLimits limits) throws IOException {
        this(dir, probe, limits, Long.MAX_VALUE);
    }

    private FreeSpace(Path dir, Probe probe, RoomLimits limits, long totalBytes)
            throws IOException {
        this.totalBytes = totalBytes;
        this.dir = dir;
        this.probe = probe;
        this.limits = limits;
        judge(probe.usableBytes());
        this.toldRoom = room;
        this.executor = Scheduler.timer("store-space-" + dir.getFileName());
        executor.scheduleWithFixedDelay(
                this::tick, INTERVAL_MS, INTERVAL_MS, TimeUnit.MILLISECONDS);
    }

    /**
     * @param writeBufferBytes that may have to be flushed to this disk
     */
    public static FreeSpace of(Path dir, long writeBufferBytes) throws IOException {
        FileStore disk = FileStores.of(dir);
        long totalBytes = disk.getTotalSpace();
        return new FreeSpace(
                dir, disk::getUsableSpace, RoomLimits.of(totalBytes, writeBufferBytes), totalBytes);
    }

    public long totalBytes() {
        return totalBytes;
    }

    public Room room() {
        return room;
    }

    public WriteGate gate() {
        return gate;
    }

    /** Whether the reserve is reached. Writes then go on only while cleaning can help. */
    public boolean isLow() {
        return room == Room.LOW;
    }

    /** Whether room is worth some work: garbage is to be collected harder. */
    public boolean isScarce() {
        return room != Room.AMPLE;
    }

    /** What was free when it was last measured. */
    public long usableBytes() {
        return usableBytes;
    }

    /** What can be written before the reserve is near. */
    public long spareBytes() {
        return limits.spareBytes(usableBytes);
    }

    /** Returns whether so many bytes may be written now. */
    public boolean grant(Claim claim, long bytes) {
        long most = usableBytes - spendingBytes.get() - limits.floorBytes(claim);
        if (grantedBytes.addAndGet(bytes) <= most) {
            return true;
        }
        grantedBytes.addAndGet(-bytes);
        return false;
    }

    /** Measures how much work that frees space may write, the reserve included. */
    public long cleanerBytes() {
        measure();
        return usableBytes - grantedBytes.get() - spendingBytes.get() - SLACK_BYTES;
    }

    /**
     * Runs work that frees space, and keeps what it writes at most from all others meanwhile.
     *
     * @return false if there is not so much, and the work was not run
     */
    public boolean spend(long bytes, Runnable work) {
        if (cleanerBytes() < bytes) {
            return false;
        }
        spendingBytes.addAndGet(bytes);
        try {
            work.run();
            return true;
        } finally {
            measure();
            spendingBytes.addAndGet(-bytes);
        }
    }

    /**
     * The cleaner says what writers can wait for.
     *
     * @param returningBytes what is as good as free, less what a pass has reserved
     */
    public synchronized void expect(Garbage found, long returningBytes) {
        garbage = found;
        this.returningBytes = returningBytes;
        movedBytes = 0;
        judge(usableBytes);
    }

    /**
     * The cleaner copies so much out of segments that it will soon delete. The gate counts on that
     * space, or it would swing with every round.
     */
    public synchronized void moved(long bytes) {
        movedBytes += bytes;
    }

    /** Long work that frees space only at its end has advanced, so writers go on waiting. */
    public synchronized void progressed() {
        stalledIntervals = 0;
    }

    /** As of the cleaner's last round. */
    public Garbage garbage() {
        return garbage;
    }

    /** What can be written before writes wait for the cleaner. */
    public long headroomBytes() {
        return limits.headroomBytes(usableBytes);
    }

    /** What can be written before the reserve is reached. */
    public long aboveReserveBytes() {
        return usableBytes - limits.reserveBytes();
    }

    /** All that was granted since the start, which leaves out the cleaner's moves. */
    public long writtenBytes() {
        return writtenBytes;
    }

    /** Whether the cleaner must work without a pause. */
    public boolean needsCleaning(Garbage found) {
        return isLow() || limits.needsCleaning(usableBytes, found);
    }

    /** Whether space is scarce, or the cleaner is behind. */
    public boolean isShort() {
        return isScarce() || needsCleaning(garbage);
    }

    /** Whether next to nothing was written for a minute. */
    public boolean isIdle() {
        return quietIntervals >= IDLE_INTERVALS;
    }

    /** Calls {@code task} every minute while {@link #isIdle}. It must be brief. */
    public void whileIdle(Runnable task) {
        idlers.add(task);
    }

    /** Calls {@code task} every second while {@link #isShort}. It must be brief. */
    public void whileShort(Runnable task) {
        reminded.add(task);
    }

    /**
     * Calls {@code task} whenever {@link #room} has changed, and several times per second while it
     * is low. It must not block.
     */
    public void watch(Runnable task) {
        watchers.add(task);
    }

    public void forget(Runnable task) {
        watchers.remove(task);
    }

    private void tick() {
        measure();
        endInterval();
        Room before = toldRoom;
        toldRoom = room;
        try {
            if ((++intervals % INTERVALS_PER_REMINDER == 0 || toldRoom != before) && isShort()) {
                reminded.forEach(Runnable::run);
            }
            if (toldRoom != before || isLow()) {
                watchers.forEach(Runnable::run);
            }
        } catch (RuntimeException e) {
            // A task that throws is not run again.
            LOG.warn("cannot look for space in {}: {}", dir, e.toString());
        }
    }

    synchronized void endInterval() {
        expiringBytes = grantedBytes.addAndGet(-expiringBytes);
        boolean waits =
                isLow()
                        && limits.reachable(usableBytes, returning())
                                .canBeCleaned(usableBytes, returning());
        stalledIntervals = waits ? stalledIntervals + 1 : 0;
        fullIntervals = gate.isFull() ? fullIntervals + 1 : 0;
        writtenBytes += Math.max(0, expiringBytes);
        quietIntervals = writtenBytes > busyAtBytes ? 0 : quietIntervals + 1;
        if (quietIntervals % IDLE_INTERVALS == 0) {
            busyAtBytes = writtenBytes + IDLE_BYTES;
            if (isIdle()) {
                idlers.forEach(Runnable::run);
            }
        }
    }

    /** After space was freed: the next measurement may be 100 ms away. */
    public void measure() {
        synchronized (measuring) {
            try {
                judge(probe.usableBytes());
            } catch (IOException | RuntimeException e) {
                LOG.warn("cannot measure the disk of {}: {}", dir, e.toString());
            }
        }
    }

    private synchronized Garbage returning() {
        return garbage.plus(new Garbage(0, movedBytes));
    }

    private synchronized void judge(long nowUsableBytes) {
        WriteGate before = gate;
        if (nowUsableBytes - usableBytes >= PROGRESS_BYTES) {
            stalledIntervals = 0;
        }
        usableBytes = nowUsableBytes;
        Garbage expected = stalledIntervals < PATIENT_INTERVALS ? returning() : Garbage.NONE;
        boolean hasJustFilled = gate.isFull() && fullIntervals < REFUSING_INTERVALS;
        RoomLimits inForce = hasJustFilled ? limits : limits.reachable(nowUsableBytes, expected);
        Room now = inForce.judge(nowUsableBytes, room);
        // A cleaner that has stalled is no reason to refuse writes while there is room for them.
        Garbage awaited = headroomBytes() > 0 ? returning() : expected;
        gate = inForce.gate(nowUsableBytes, returningBytes + movedBytes, now, awaited, before);
        room = now;
        if (before.admitsWrites() && !gate.admitsWrites()) {
            LOG.error(
                    "{} has {} MiB left: writes stop until space is freed",
                    dir,
                    nowUsableBytes >> 20);
        } else if (!before.admitsWrites() && gate.admitsWrites()) {
            LOG.info("{} has {} MiB left: writes go on", dir, nowUsableBytes >> 20);
        }
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }

    /** A disk of that size refuses writes with less than this free, at the latest. */
    public static long leastReserveBytes(long totalBytes) {
        return RoomLimits.of(totalBytes, 0).reserveBytes();
    }

    /** The live data that a disk of that size can hold, and have overwritten at a useful rate. */
    public static long maxLiveBytes(long totalBytes) {
        return RoomLimits.maxLiveBytes(totalBytes);
    }
}
