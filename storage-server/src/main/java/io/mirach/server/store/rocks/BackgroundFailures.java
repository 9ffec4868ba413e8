package io.mirach.server.store.rocks;

import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.DurableFiles;
import io.mirach.server.store.failure.FailingJobs;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.failure.StoreFailureListener;
import io.mirach.server.store.space.FreeSpace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what a failed flush or compaction means for a data dir.
 *
 * <p>With {@code paranoid_checks} RocksDB decides, and takes no more writes of any column family,
 * even if a compaction has only met one bad sector. Without, it discards what the job wrote, counts
 * the failure and goes on. So this watches the count. A file that cannot be read concerns its
 * column family alone. A failed write ends the store, and so does a failure of unknown cause.
 *
 * <p>Thread-safe.
 */
public final class BackgroundFailures implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BackgroundFailures.class);
    private static final long INTERVAL_MS = 100;
    // RocksDB counts a failure just before it logs it. A disk that fails takes no log either.
    private static final long CAUSE_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final String PROBE = "probe";
    private static final String COMPACTION = "compaction";

    private final RocksDB db;
    private final Path dir;
    private final Object dirKey;
    private final FreeSpace freeSpace;
    private final InfoLog infoLog;
    private final UnreadableFamilies unreadable;
    private final StoreFailureListener listener;
    private final ScheduledExecutorService executor;
    private final FailingJobs jobs = new FailingJobs(Scheduler::nanoTime);
    private volatile Optional<StoreException> fatal = Optional.empty();
    // Under this.
    private long judged;
    private boolean deletesFiles = true;
    private OptionalLong unexplainedSinceNanos = OptionalLong.empty();

    /** Watches a RocksDB that has just been opened in {@code dir}. Close it before RocksDB. */
    public BackgroundFailures(
            RocksDB db,
            Path dir,
            UnreadableFamilies unreadable,
            FreeSpace freeSpace,
            StoreFailureListener listener)
            throws IOException {
        this.db = db;
        this.dir = dir;
        this.dirKey = keyOf(dir);
        this.freeSpace = freeSpace;
        this.infoLog = new InfoLog(dir);
        this.unreadable = unreadable;
        this.listener = listener;
        this.executor = Scheduler.timer("store-watch-" + dir.getFileName());
        executor.scheduleWithFixedDelay(
                this::look, INTERVAL_MS, INTERVAL_MS, TimeUnit.MILLISECONDS);
    }

    /** Where all background jobs of the data dir report. */
    public FailingJobs jobs() {
        return jobs;
    }

    /** Why the store takes no more writes, if it does not. */
    public Optional<StoreException> fatal() {
        return fatal;
    }

    /** Ends the store, which is open. The listener is told before anybody who waits for a flush. */
    public void fail(StoreException why) {
        listener.failed("The store failed", why);
        fatal = Optional.of(why);
        db.cancelAllBackgroundWork(false);
    }

    /** Refuses all writes from now on. Never blocks. */
    public void refuseWrites(StoreException why) {
        fatal = fatal.or(() -> Optional.of(why));
    }

    /** What a failed read is to throw. If it has met damage, its replica is told. */
    StoreException ofRead(String family, String detail, RocksDBException cause) {
        StoreException failure = StoreException.ofRead(detail, cause);
        // A failed disk takes all of its replicas out of service, and may come back intact.
        if (failure.isUnreadable() && fatal.isEmpty()) {
            unreadable.report(family, failure.getMessage());
        }
        return failure;
    }

    /** The store is open. */
    void judge(FailedJob job) {
        switch (job.kind()) {
            case UNREADABLE -> quarantine(job.compacted().orElseThrow(), job.error());
            case SHORTAGE -> {
                LOG.warn("A compaction ran out of space, descriptors or memory: {}", job.error());
                jobs.job(COMPACTION).failed(job.error());
            }
            case FATAL -> fail(new StoreException("RocksDB cannot write: " + job.error()));
        }
    }

    private void quarantine(String family, String why) {
        try {
            unreadable.found(db, family, why);
        } catch (RocksDBException e) {
            fail(new StoreException("cannot end the compactions of " + family, e));
        }
    }

    private synchronized void look() {
        if (executor.isShutdown()) {
            return;
        }
        if (fatal.isPresent()) {
            spareOtherStore();
            return;
        }
        try {
            long counted = db.getLongProperty("rocksdb.background-errors");
            if (counted > judged) {
                judgeUpTo(counted);
            }
        } catch (RocksDBException | RuntimeException e) {
            fail(new StoreException("cannot tell whether RocksDB's jobs fail", e));
        }
    }

    private void judgeUpTo(long counted) throws RocksDBException {
        long now = Scheduler.nanoTime();
        Map<Long, FailedJob> logged = loggedJobs();
        while (judged < counted && logged.containsKey(judged + 1)) {
            judged++;
            unexplainedSinceNanos = OptionalLong.empty();
            judge(logged.get(judged));
        }
        if (judged == counted) {
            return;
        }
        if (unexplainedSinceNanos.isEmpty()) {
            unexplainedSinceNanos = OptionalLong.of(Scheduler.nanoTime());
        } else if (now - unexplainedSinceNanos.getAsLong() >= CAUSE_NANOS) {
            judged++;
            unexplainedSinceNanos = OptionalLong.empty();
            judgeUnlogged();
        }
    }

    private void judgeUnlogged() throws RocksDBException {
        // A flush that failed leaves its memtable behind.
        if (freeSpace.isLow()
                && db.getAggregatedLongProperty("rocksdb.num-immutable-mem-table") == 0) {
            LOG.warn("A compaction failed in {}, which is full", dir);
            jobs.job(COMPACTION).failed("the disk is full");
            return;
        }
        // The operator is to read what the disk says, to a write or to a read.
        Path probe = dir.resolve(PROBE);
        try {
            DurableFiles.replace(probe, new byte[1]);
            Files.delete(probe);
            infoLog.failedJobs();
            fail(new StoreException("a job of RocksDB failed, and its LOG does not say why"));
        } catch (IOException e) {
            fail(new StoreException("a job of RocksDB failed", e));
        }
    }

    private Map<Long, FailedJob> loggedJobs() {
        try {
            return infoLog.failedJobs();
        } catch (IOException e) {
            LOG.debug("cannot read RocksDB's log", e);
            return Map.of();
        }
    }

    /** After a failed job, RocksDB deletes the files at its path that it does not know. */
    private void spareOtherStore() {
        if (deletesFiles && isAnotherStoreAtPath()) {
            deletesFiles = false;
            String why = "another disk's store has come to " + dir;
            LOG.error("{}; next: mount it elsewhere, or restart the node", why);
            try {
                db.disableFileDeletions();
            } catch (RocksDBException e) {
                LOG.error("RocksDB may delete files in {}", dir, e);
            }
            listener.failed("The store failed", new StoreException(why));
        }
    }

    private boolean isAnotherStoreAtPath() {
        try {
            return !Objects.equals(dirKey, keyOf(dir)) && Files.exists(dir.resolve("CURRENT"));
        } catch (IOException gone) {
            return false;
        }
    }

    private static Object keyOf(Path dir) throws IOException {
        return Files.readAttributes(dir, BasicFileAttributes.class).fileKey();
    }

    /**
     * Waits for a look that is under way, and as long as another store lies at the path: RocksDB's
     * close would miss its manifest there, and write it over that store's.
     */
    @Override
    public synchronized void close() {
        executor.shutdown();
        while (isAnotherStoreAtPath()) {
            spareOtherStore();
            try {
                Scheduler.waitOn(this, TimeUnit.MILLISECONDS.toNanos(INTERVAL_MS));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new StoreException("the store of " + dir + " stays open", e);
            }
        }
    }
}
