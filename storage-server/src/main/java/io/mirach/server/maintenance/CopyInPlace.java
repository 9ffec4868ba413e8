package io.mirach.server.maintenance;

import io.mirach.raft.CopyControl;
import io.mirach.raft.LogPosition;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.maintenance.BackfillMessages.RoundOpened;
import io.mirach.server.store.copy.CopyReceiver;
import io.mirach.server.store.space.Claim;
import io.mirach.server.store.space.FreeSpace;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Executor;

/** Makes a placement group's replica equal to its leader's, in rounds. Blocks. */
record CopyInPlace(
        BackfillJob job,
        SourceLink source,
        ChunkStateMachine machine,
        CopyControl raft,
        Executor syncs) {
    private static final int PAGE_BYTES = 1 << 20;
    private static final int PAGES_IN_FLIGHT = 4;

    /** Returns where the replica is whole, and Raft goes on. */
    LogPosition run() throws IOException {
        requireSpace(0);
        while (true) {
            RoundOpened round = source.openRound(machine.copyRequest());
            requireSpace(round.bytes());
            raft.mix(round.position(), round.configurationIndex());
            try (CopyReceiver receiver = machine.receiveCopy(round.opening(), PAGE_BYTES, syncs)) {
                job.opened(source, receiver.bytesLeft(), receiver.isLast());
                while (!receiver.isDone()) {
                    requireSpace(receiver.bytesLeft());
                    askAhead(receiver);
                    take(receiver);
                }
                job.roundEnded();
                if (receiver.isLast()) {
                    raft.unmix();
                    return receiver.position();
                }
            }
        }
    }

    private void askAhead(CopyReceiver receiver) {
        while (source.pagesComing() < PAGES_IN_FLIGHT) {
            Optional<byte[]> request = receiver.nextRequest();
            if (request.isEmpty()) {
                return;
            }
            source.askForPage(request.get());
        }
    }

    private void take(CopyReceiver receiver) {
        ByteBuf page = source.page().entries();
        int bytes = page.readableBytes();
        try {
            receiver.take(page);
        } finally {
            page.release();
        }
        job.taken(bytes, receiver.isDone() ? 0 : receiver.bytesLeft());
    }

    /** The meta leader gives up a new replica that stops here, and deletes it. */
    private void requireSpace(long leftBytes) {
        Backfills.Space space = job.dir.space();
        if (machine.appliedPosition().index() < 0 && !job.isUrgent() && !space.takes(0)) {
            throw BackfillJob.notYet("its disk is 90 % full");
        }
        // A small round goes on: it may bring the deletions that free the disk.
        FreeSpace free = job.dir.stores().freeSpace();
        Claim claim = leftBytes <= PAGES_IN_FLIGHT * PAGE_BYTES ? Claim.ESSENTIAL : Claim.BULK;
        if ((free.isLow() && leftBytes > space.freeBytes() / 4)
                || !free.grant(claim, Math.min(leftBytes, PAGE_BYTES))) {
            throw BackfillJob.notYet("its disk is full");
        }
    }
}
