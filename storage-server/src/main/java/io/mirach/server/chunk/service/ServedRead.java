package io.mirach.server.chunk.service;

import io.mirach.model.Block;
import io.mirach.protocol.data.ReadReply;
import io.mirach.server.chunk.DataRead;
import io.mirach.server.store.direct.ReadBatch;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.segment.PlacedRead;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One read of blocks on its way between an event loop, the disk and the reader threads. Whatever is
 * unusual ends in {@link #finishOnThread}. No step throws: a failure becomes the answer. For one
 * thread at a time.
 */
final class ServedRead {
    final CompletableFuture<ReadReply> answer = new CompletableFuture<>();

    private final ServedGroups groups;
    private final ServedGroup group;
    private final DataRead work;
    // Holds a buffer.
    private DataRead.@Nullable Begun begun;

    ServedRead(ServedGroups groups, ServedGroup group, DataRead work) {
        this.groups = groups;
        this.group = group;
        this.work = work;
    }

    int blockCount() {
        return work.blockCount();
    }

    /** Once it is under way. */
    void count() {
        group.dir().traffic().reads((long) blockCount() * Block.BYTES, answer);
    }

    ReaderThreads readers() {
        return group.dir().readers();
    }

    /** Does what memory allows. Returns whether the caller has to go on with it. */
    boolean begin() {
        try {
            begun = work.tryBegin(group.machine());
        } catch (Throwable e) {
            fail(e);
            return false;
        }
        if (begun != null && fromDisk().hasArrived()) {
            finish();
            return false;
        }
        return true;
    }

    /** Joins a loop's own batch. Returns false if that needs RocksDB or a file that is closed. */
    boolean tryJoin(ReadBatch batch) {
        if (begun == null || !fromDisk().findOpenFiles()) {
            return false;
        }
        addTo(batch);
        return true;
    }

    /** Joins the batch of a reader thread. Blocks. */
    @SuppressWarnings("FutureReturnValueIgnored") // Counting does not fail.
    void join(ReadBatch batch) {
        readers().loopBlocks.addAndGet(blockCount());
        answer.whenComplete((reply, failure) -> readers().loopBlocks.addAndGet(-blockCount()));
        try {
            if (begun == null) {
                begun = groups.read(group, () -> work.begin(group.machine()));
            }
            fromDisk().openFiles();
        } catch (Throwable e) {
            fail(e);
            return;
        }
        addTo(batch);
    }

    private void addTo(ReadBatch batch) {
        fromDisk().addTo(batch);
        batch.whenEnded(this::finish);
    }

    private PlacedRead fromDisk() {
        return Objects.requireNonNull(begun).blocks().fromDisk();
    }

    /** Never blocks. */
    private void finish() {
        try {
            Optional<ReadReply> reply = fromDisk().hasArrived() ? verify() : Optional.empty();
            reply.ifPresentOrElse(answer::complete, this::finishOnThread);
        } catch (DamagedBlockException e) {
            // The thread reads it again, and reports the damage.
            finishOnThread();
        } catch (Throwable e) {
            fail(e);
        }
    }

    private Optional<ReadReply> verify() {
        DataRead.Begun read = Objects.requireNonNull(begun);
        begun = null;
        return work.finish(group.machine(), read);
    }

    /** Leaves the rest to a thread that waits for the disk. */
    void finishOnThread() {
        readers()
                .execute(
                        1,
                        () -> {
                            try {
                                answer.complete(groups.read(group, this::readRest));
                            } catch (Throwable e) {
                                fail(e);
                            }
                        },
                        this::fail);
    }

    private ReadReply readRest() {
        if (begun == null) {
            return work.untilSteady(group.machine());
        }
        fromDisk().fetch();
        return verify().orElseGet(() -> work.untilSteady(group.machine()));
    }

    /** Not while it is in a batch. */
    void fail(Throwable failure) {
        if (begun != null) {
            begun.blocks().discard();
            begun = null;
        }
        answer.completeExceptionally(failure);
    }
}
