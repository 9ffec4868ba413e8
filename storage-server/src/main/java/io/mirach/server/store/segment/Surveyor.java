package io.mirach.server.store.segment;

import io.mirach.model.Block;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.space.FreeSpace;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the {@link Survey}s of one group from its counts and its files. Confined to the reclaimer's
 * thread.
 */
@NullMarked
final class Surveyor {
    private static final Logger LOG = LoggerFactory.getLogger(Surveyor.class);
    // Each takes three calls of stat, and after a start all files are new to it.
    private static final int LOOKS_PER_SURVEY = 4096;
    private static final int UNSEEN_FILE = ClosedFile.of(KeptSegments.SEGMENT_BYTES, 0);

    private final ColumnFamily family;
    private final SegmentFiles files;
    private final KeptSegments segments;
    private final DeadSegments dead;
    private final FreeSpace freeSpace;
    // Segments that could not be emptied: a damaged block holds its own until it is repaired.
    private final Set<Long> spared = new HashSet<>();
    private long surveyedSequence = Long.MAX_VALUE;
    private int looks;
    // Until then, a file that is seen for the first time is from before the start.
    private boolean hasSeenAll;

    Surveyor(
            ColumnFamily family,
            SegmentFiles files,
            KeptSegments segments,
            DeadSegments dead,
            FreeSpace freeSpace) {
        this.family = family;
        this.files = files;
        this.segments = segments;
        this.dead = dead;
        this.freeSpace = freeSpace;
    }

    /** Surveys leave these out until {@link #spareNone}. */
    void spare(Collection<Long> some) {
        spared.addAll(some);
    }

    void spareNone() {
        spared.clear();
    }

    /** Adds all segments but the victims of a pass. */
    void addTo(Survey survey, LongPredicate isVictim) {
        boolean isLow = freeSpace.isLow();
        // A copy holds the state for each page. Such brief holds only count while writers wait.
        long heldBefore = freeSpace.gate().admitsWrites() ? surveyedSequence : Long.MAX_VALUE;
        surveyedSequence = family.sequence() + 1;
        long writtenBytes = freeSpace.writtenBytes();
        double garbageBytes = freeSpace.garbage().freeableBytes() + 1.0;
        looks = 0;
        segments.liveBlocks()
                .forEach(
                        (segment, live, known) -> {
                            if (!Survey.isWorthMoving(live, Pass.SEGMENT_BLOCKS)
                                    || isVictim.test(segment)
                                    || spared.contains(segment)) {
                                return;
                            }
                            int file = known == ClosedFile.UNKNOWN ? guess(segment) : known;
                            int blocks = ClosedFile.blocks(file);
                            if (file == ClosedFile.UNKNOWN || !Survey.isWorthMoving(live, blocks)) {
                                return;
                            }
                            long gainBytes = (long) (blocks - live) * Block.BYTES;
                            if (dead.has(segment) && !dead.isHeld(segment)) {
                                survey.addDead(gainBytes);
                            } else if (dead.has(segment)
                                    || (!isLow && Survey.isLastResort(live, blocks))
                                    || (live > 0 && family.isHeld(segment, heldBefore))) {
                                survey.addLater(gainBytes);
                            } else {
                                // At the reserve, each move must gain the most space.
                                long ageBytes = isLow ? 0 : ClosedFile.ageBytes(file, writtenBytes);
                                survey.addCandidate(segment, live, blocks, ageBytes / garbageBytes);
                            }
                        });
        hasSeenAll |= looks < LOOKS_PER_SURVEY;
    }

    private int guess(long segment) {
        if (looks == LOOKS_PER_SURVEY) {
            return UNSEEN_FILE;
        }
        int file = lookAt(segment);
        // The log's come again in each survey. Those behind them would be guessed for ever.
        looks += file == ClosedFile.UNKNOWN ? 0 : 1;
        return file;
    }

    /** Returns its {@link ClosedFile}; UNKNOWN if the segment cannot be cleaned now. */
    int lookAt(long segment) {
        int file = ClosedFile.UNKNOWN;
        try {
            if (!dead.has(segment)
                    && !segments.isFilling(segment)
                    && !files.isInLog(family.name(), segment)) {
                long writtenBytes = hasSeenAll ? freeSpace.writtenBytes() : 0;
                file = ClosedFile.of(files.bytes(family.name(), segment), writtenBytes);
            }
        } catch (NoSuchFileException e) {
            forgetIfGone(segment);
        } catch (IOException e) {
            LOG.warn("Segment {} of {} cannot be looked at", segment, family.name(), e);
            family.job("survey of segments").failed(e);
            spared.add(segment);
        }
        segments.liveBlocks().closed(segment, file);
        return file;
    }

    /** A crash may come between its deletion and that of what is known of it. */
    private void forgetIfGone(long segment) {
        segments.setGoing(segment, true);
        if (files.exists(family.name(), segment)) {
            segments.setGoing(segment, false);
        } else {
            dead.forget(List.of(segment));
        }
    }
}
