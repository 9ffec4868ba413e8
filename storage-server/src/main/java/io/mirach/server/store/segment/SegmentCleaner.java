package io.mirach.server.store.segment;

import io.mirach.model.Block;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.segment.Survey.Candidate;
import io.mirach.server.store.space.FreeSpace;
import io.mirach.server.store.space.Garbage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets one group's kept segments go ({@link KeptSegments}), as {@link DiskCleaner} chooses. A
 * segment is emptied by a {@link Pass} only after the log has dropped it: so every entry in it is
 * applied, durably, and none will refer to it again. {@link DeadSegments} then deletes it.
 * Thread-safe; works on the reclaimer's thread.
 */
public final class SegmentCleaner {
    /** By one {@link #reclaimSome}, about. */
    public static final long MOVED_BYTES_PER_ROUND = 16 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(SegmentCleaner.class);
    private static final String JOB = "garbage collection";
    // A write buffer grows in steps of 1 MiB, and the flush after a move must still be granted.
    private static final long BUFFER_GROWTH_BYTES = 2 << 20;
    private static final int SPARED_SURVEYS = 16;
    // Each is a seek in the index, which would hold up a cleaner that writers need.
    private static final int LISTED_PER_SURVEY = 64;
    private static final int SURVEYED_SEGMENTS_PER_SECOND = 16 << 10;
    // Of the group. More victims mean fewer rewritten records, but fuller victims.
    private static final int PASS_PART = 8;
    // Each may name 2,048 stripes, which are all in memory.
    private static final int MAX_VICTIMS_BY_RUNS = 64;
    private static final int SAMPLED_VICTIMS = 4;
    // In time and in CPU, with an index of 1.2 GiB that is not cached.
    private static final int RECORDS_SCANNED_PER_SEEK = 32;
    // Of its segments, until a group is counted: about what a full disk has.
    private static final int ASSUMED_GARBAGE_PART = 10;

    private final ColumnFamily family;
    private final SegmentFiles files;
    private final KeptSegments segments;
    private final LoggedStripes stripes;
    private final LiveBlocks liveBlocks;
    private final SegmentContents contents;
    private final DeadSegments dead;
    private final Surveyor surveyor;
    private final Mover mover;
    private final DiskCleaner disk;
    private final FreeSpace freeSpace;
    private final AtomicBoolean changed = new AtomicBoolean(true);
    private volatile LongSupplier blobGarbageBytes = () -> 0;
    private volatile Garbage garbage = Garbage.NONE;
    // All below confined to the reclaimer.
    private long surveys;
    private long surveyedNanos;
    private Survey surveyed = new Survey(0);
    private boolean isSurveyDue = true;
    private Optional<Pass> pass = Optional.empty();
    private long lastScannedRecords;

    public SegmentCleaner(
            ColumnFamily family,
            SegmentFiles files,
            KeptSegments segments,
            LoggedStripes stripes,
            Mover mover,
            DiskCleaner disk) {
        this.family = family;
        this.files = files;
        this.segments = segments;
        this.stripes = stripes;
        this.liveBlocks = segments.liveBlocks();
        this.contents = new SegmentContents(family, stripes);
        this.mover = mover;
        this.disk = disk;
        this.freeSpace = disk.freeSpace();
        this.dead = new DeadSegments(family, segments, contents, stripes.counts(), disk);
        this.surveyor = new Surveyor(family, files, segments, dead, freeSpace);
    }

    /**
     * Joins the disk's cleaning.
     *
     * @param blobGarbageBytes what rewriting this group's blob files would free
     */
    public void begin(LongSupplier blobGarbageBytes) {
        this.blobGarbageBytes = blobGarbageBytes;
        garbage = assumedGarbage();
        disk.add(this);
    }

    /** Any of it may be garbage, so writers are slowed and not refused. */
    private Garbage assumedGarbage() {
        long assumedBytes = segments.bytes() / ASSUMED_GARBAGE_PART;
        return new Garbage(assumedBytes, segments.bytes() - assumedBytes);
    }

    public void close() {
        disk.remove(this);
    }

    /** Runs a flush, and deletes segments that were without blocks before it. Blocks. */
    public <T> T aroundFlush(Supplier<T> flush) {
        T result = dead.flushing(flush);
        dead.deleteSome();
        return result;
    }

    /** Whether blocks have lain in a segment, and it was not deleted since. */
    public boolean isKnown(long segment) {
        return contents.firstFrom(segment).equals(OptionalLong.of(segment));
    }

    /** Has the disk cleaned as far as it needs, in the background. After a checkpoint. */
    public void cleanSoon() {
        changed();
        disk.checkpointed();
    }

    /** See {@link DiskCleaner#cleanForWriters}. */
    public void cleanDiskForWriters() {
        isSurveyDue = true;
        disk.cleanForWriters();
    }

    /** See {@link KeptSegments#bytes}. */
    public long bytes() {
        return segments.bytes();
    }

    long liveBytes() {
        return liveBlocks.total() * Block.BYTES;
    }

    /** As of the last survey or step. */
    Garbage garbage() {
        return garbage;
    }

    /** The last survey is out of date. */
    void changed() {
        changed.set(true);
    }

    /**
     * Frees some half-empty segments, even if the disk has space: users expect it back after a
     * deletion. Blocks; on the reclaimer's thread.
     *
     * @return whether there is more
     */
    public boolean reclaimSome() {
        isSurveyDue |= pass.isEmpty();
        boolean worked = disk.emptyGently(this, MOVED_BYTES_PER_ROUND);
        worked |= survey().deadBytes() > 0 && deleteDead();
        return worked
                && (pass.isPresent()
                        || survey().deadBytes() > 0
                        || !survey().candidates(Candidate::isHalfEmpty).isEmpty());
    }

    /** A group that fails offers nothing until it changes, so the disk's other groups go on. */
    private boolean attempt(BooleanSupplier work) {
        try {
            if (!family.isClosing()) {
                return work.getAsBoolean();
            }
        } catch (RuntimeException e) {
            if (!family.isClosing()) {
                LOG.warn("The segments of {} cannot be cleaned now", family.name(), e);
                family.job(JOB).failed(e);
            }
        }
        pass.ifPresent(
                failed ->
                        surveyor.spare(failed.victims().stream().map(Candidate::segment).toList()));
        endPass();
        isSurveyDue = false;
        note(new Survey(0));
        return false;
    }

    private void note(Survey survey) {
        surveyed = survey;
        garbage = survey.garbage().plus(pass.map(Pass::garbage).orElse(Garbage.NONE));
    }

    /** Surveys again if anything has changed; a large group less often. */
    Survey survey() {
        long seconds = TimeUnit.NANOSECONDS.toSeconds(Scheduler.nanoTime() - surveyedNanos);
        if ((isSurveyDue || seconds >= segments.count() / SURVEYED_SEGMENTS_PER_SECOND)
                && changed.getAndSet(false)) {
            isSurveyDue = true;
            if (++surveys % SPARED_SURVEYS == 0) {
                surveyor.spareNone();
            }
        }
        if (isSurveyDue) {
            isSurveyDue = false;
            surveyedNanos = Scheduler.nanoTime();
            attempt(
                    () -> {
                        note(newSurvey());
                        return true;
                    });
        }
        return surveyed;
    }

    private Survey newSurvey() {
        Survey survey = new Survey((int) (segments.count() / PASS_PART));
        survey.addLater(blobGarbageBytes.getAsLong());
        SegmentCounts counts = stripes.counts();
        if (segments.bytes() == 0 && !counts.isBehind()) {
            return survey;
        }
        count();
        if (!counts.isCounted()) {
            survey.assume(assumedGarbage());
            return survey;
        }
        if (counts.isBehind()) {
            survey.addLater(segments.bytes());
        }
        counts.listMore(contents, freeSpace.isShort() ? 1 : LISTED_PER_SURVEY);
        surveyor.addTo(survey, segment -> pass.isPresent() && pass.get().isVictim(segment));
        return survey;
    }

    boolean isCounting() {
        return stripes.counts().isCounting() && !family.isClosing();
    }

    /** Counts one more page, if any is due. */
    private void count() {
        SegmentCounts counts = stripes.counts();
        // One group at a time, so that the first is cleaned while the others are counted.
        if (liveBlocks.isDoubted() && !disk.isCounting()) {
            endPass();
            counts.list(files);
            mover.betweenBatches(
                    () -> {
                        counts.beginCount();
                        return true;
                    });
        }
        counts.advance(SegmentCounts.RECORDS_PER_PAGE);
        if (counts.isBehind() || !counts.isCounted()) {
            isSurveyDue = true;
            freeSpace.progressed();
            disk.wake();
        }
    }

    /**
     * Deletes dead segments, after a flush if that is needed and fits. Returns whether any went.
     */
    boolean deleteDead() {
        isSurveyDue = true;
        Runnable flush =
                () ->
                        dead.flushing(
                                () -> {
                                    family.flush();
                                    return true;
                                });
        // None is left if a checkpoint has come since the survey.
        return dead.isEmpty()
                || attempt(
                        () ->
                                dead.deleteSome()
                                        || (freeSpace.spend(unflushedBytes(), flush)
                                                && dead.deleteSome()));
    }

    private long unflushedBytes() {
        return family.property("rocksdb.cur-size-all-mem-tables");
    }

    Optional<Pass> pass() {
        return pass;
    }

    /**
     * Begins a pass over the first candidates, and takes its first step.
     *
     * @param roundBytes what it may move if few look-ups find the blocks, or if space is short
     * @param passBytes what it may take of the disk if a scan finds them; 0 while writers wait
     * @return whether any is no candidate any more
     */
    boolean beginPass(List<Candidate> candidates, long roundBytes, long passBytes) {
        return !candidates.isEmpty()
                && attempt(
                        () -> {
                            long roundBlocks = affordable(roundBytes / Block.BYTES);
                            List<Candidate> few =
                                    first(candidates, roundBlocks, MAX_VICTIMS_BY_RUNS);
                            long passBlocks =
                                    Math.min(
                                            passBytes / Pass.BYTES_PER_MOVE,
                                            liveBlocks.total() / PASS_PART);
                            List<Candidate> many =
                                    passBytes == 0
                                            ? few
                                            : first(
                                                    candidates,
                                                    Math.max(roundBlocks, passBlocks),
                                                    Integer.MAX_VALUE);
                            boolean scans = isWorthAScan(many);
                            return begin(scans ? many : few, scans, roundBytes);
                        });
    }

    /** Leaves space for the flush that lets the victims go. */
    private long affordable(long wantedBlocks) {
        if (affordableBlocks() < Pass.SEGMENT_BLOCKS && unflushedBytes() > BUFFER_GROWTH_BYTES) {
            // Records take much less on the disk than in memory.
            freeSpace.spend(unflushedBytes(), family::flush);
        }
        long blocks = affordableBlocks();
        // Other groups' flushes need space meanwhile, but one segment must get through.
        return Math.min(wantedBlocks, Math.max(blocks / 4, Math.min(blocks, Pass.SEGMENT_BLOCKS)));
    }

    private long affordableBlocks() {
        long bytes = freeSpace.cleanerBytes() - unflushedBytes() - BUFFER_GROWTH_BYTES;
        return Math.max(0, bytes) / Pass.BYTES_PER_MOVE;
    }

    private static List<Candidate> first(List<Candidate> candidates, long maxBlocks, int most) {
        List<Candidate> chosen = new ArrayList<>();
        long blocks = 0;
        for (Candidate each : candidates) {
            if (blocks + each.liveBlocks() <= maxBlocks && chosen.size() < most) {
                chosen.add(each);
                blocks += each.liveBlocks();
            }
        }
        return chosen;
    }

    /**
     * A segment of small writes names 2,048 stripes, and one of large writes a few rows of them.
     */
    private boolean isWorthAScan(List<Candidate> victims) {
        int count = Math.min(SAMPLED_VICTIMS, victims.size());
        List<Candidate> sample =
                IntStream.range(0, count)
                        .mapToObj(i -> victims.get(i * victims.size() / count))
                        .toList();
        List<StripeKey> named =
                contents.stripesOf(sample.stream().map(Candidate::segment).toList());
        long seeks =
                IntStream.range(0, named.size())
                        .filter(
                                i ->
                                        i == 0
                                                || named.get(i).number()
                                                        != named.get(i - 1).number() + 1)
                        .count();
        boolean lacksRuns =
                (long) named.size() * LoggedStripe.BLOCKS
                        < sample.stream().mapToLong(Candidate::liveBlocks).sum();
        long records = Math.max(lastScannedRecords, liveBlocks.total() / LoggedStripe.BLOCKS);
        return lacksRuns || seeks * victims.size() * RECORDS_SCANNED_PER_SEEK > records * count;
    }

    private boolean begin(List<Candidate> chosen, boolean scans, long stepBytes) {
        if (chosen.isEmpty()) {
            return false;
        }
        isSurveyDue = true;
        List<Candidate> victims = new ArrayList<>();
        for (Candidate each : chosen) {
            // The survey may have guessed its size.
            int blocks = ClosedFile.blocks(surveyor.lookAt(each.segment()));
            if (blocks > 0 && Survey.isWorthMoving(each.liveBlocks(), blocks)) {
                victims.add(new Candidate(each.segment(), each.liveBlocks(), blocks, each.score()));
            }
        }
        if (victims.isEmpty()) {
            return true;
        }
        Pass begun = new Pass(family, stripes, mover, victims);
        pass = Optional.of(begun);
        disk.passBegins(begun);
        if (scans) {
            begun.findByScan();
        } else {
            begun.findByRuns(contents);
        }
        return step(begun, stepBytes);
    }

    /** Moves about so much for the pass under way. Returns false if that had to be abandoned. */
    boolean advance(long stepBytes) {
        return attempt(() -> step(pass.orElseThrow(), stepBytes));
    }

    private boolean step(Pass current, long stepBytes) {
        long scannedBefore = current.scannedBytes();
        List<List<PlacedBlock>> outputs = current.nextOutputs((int) (stepBytes / Block.BYTES));
        disk.totals().scannedBytes().add(current.scannedBytes() - scannedBefore);
        long blocks = outputs.stream().mapToLong(List::size).sum();
        Runnable move =
                () -> {
                    disk.moved(blocks * Block.BYTES);
                    current.move(outputs);
                };
        if (blocks > 0 && !freeSpace.spend(blocks * Pass.BYTES_PER_MOVE, move)) {
            endPass();
            return false;
        }
        freeSpace.progressed();
        stripes.counts().advance(SegmentCounts.RECORDS_PER_PAGE);
        current.outcome().ifPresent(outcome -> finish(current, outcome));
        note(surveyed);
        return true;
    }

    private void finish(Pass ended, Pass.Outcome outcome) {
        dead.add(outcome.emptied());
        surveyor.spare(outcome.damaged());
        surveyor.spare(outcome.miscounted());
        if (!outcome.miscounted().isEmpty()) {
            LOG.warn(
                    "{} segments of {} stay, since they count blocks that were not found",
                    outcome.miscounted().size(),
                    family.name());
            family.job(JOB).failed("segments count blocks that were not found");
            liveBlocks.doubt();
        } else {
            family.job(JOB).succeeded();
        }
        lastScannedRecords = Math.max(lastScannedRecords / 2, ended.scannedRecords());
        disk.totals().passes().increment();
        endPass();
    }

    /** The victims of an unfinished pass stay, and are emptier than before. */
    void endPass() {
        if (pass.isPresent()) {
            pass.get().end();
            pass = Optional.empty();
            isSurveyDue = true;
        }
    }
}
