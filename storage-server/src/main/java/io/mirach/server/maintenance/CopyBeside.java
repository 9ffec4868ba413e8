package io.mirach.server.maintenance;

import io.mirach.model.Block;
import io.mirach.raft.LogPosition;
import io.mirach.server.maintenance.BackfillMessages.Opened;
import io.mirach.server.metadata.MetaStateCopy;
import io.mirach.server.metadata.MetadataStateMachine;
import io.mirach.server.store.copy.StateImport;
import io.mirach.server.store.copy.StatePage;
import io.mirach.server.store.space.Room;
import java.util.Optional;
import java.util.UUID;

/**
 * Brings a whole state beside the one in use, for Raft to install: that of the meta group, and
 * below level 4 that of a placement group. Blocks.
 */
record CopyBeside(BackfillJob job, SourceLink source) {
    // What a crash costs at most.
    private static final long CHECKPOINT_BYTES = 256L << 20;

    LogPosition of(MetadataStateMachine meta) {
        LogPosition position = source.open(-1).position();
        MetaStateCopy.Decoder copy = new MetaStateCopy.Decoder();
        byte[] from = new byte[0];
        do {
            source.askForPage(from);
            StatePage page = source.page();
            try {
                copy.add(page.entries());
                from = page.next();
            } finally {
                page.entries().release();
            }
        } while (from.length > 0);
        meta.offer(copy.end(position));
        return position;
    }

    LogPosition of(StateImport into) {
        Optional<LogPosition> whole = Optional.empty();
        while (whole.isEmpty()) {
            Opened round = source.open(into.since());
            // Each is read at one position, and is the last unless it breaks off.
            job.opened(source, round.blocks() * Block.BYTES, true);
            into.from(round.position());
            takePages(into, round.blocks() * Block.BYTES);
            whole = into.endRound();
            job.roundEnded();
        }
        return whole.get();
    }

    private void takePages(StateImport into, long roundBytes) {
        long bytes = 0;
        long flushedBytes = 0;
        byte[] from = new byte[0];
        source.askForPage(from);
        do {
            requireSpace(roundBytes);
            StatePage page = source.page();
            int pageBytes = page.entries().readableBytes();
            try {
                byte[] next = into.following(page);
                if (next.length > 0) {
                    source.askForPage(next); // It comes while this one is written.
                }
                into.add(from, page);
                from = next;
            } finally {
                page.entries().release();
            }
            bytes += pageBytes;
            if (bytes - flushedBytes >= CHECKPOINT_BYTES) {
                into.checkpoint();
                flushedBytes = bytes;
            }
            job.taken(pageBytes, Math.max(0, roundBytes - bytes));
        } while (from.length > 0);
    }

    private void requireSpace(long roundBytes) {
        if (!job.dir.space().takes(0)) {
            discard(job.dir, job.group);
            throw job.awaitSpace(roundBytes);
        }
        // A small disk refuses writes before it is that full.
        if (job.dir.stores().room() == Room.LOW) {
            throw BackfillJob.notYet("its disk is full");
        }
    }

    /** Forgets what was imported of a group; false if it may be installed at any moment. */
    static boolean discard(Backfills.Dir dir, UUID group) {
        long applied = dir.chunkMachine(group).map(m -> m.appliedPosition().index()).orElse(-1L);
        if (dir.stores().imported(group).filter(whole -> whole.index() > applied).isPresent()) {
            return false;
        }
        dir.stores().discardImport(group);
        return true;
    }
}
