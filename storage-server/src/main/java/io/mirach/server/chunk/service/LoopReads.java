package io.mirach.server.chunk.service;

import io.mirach.server.store.direct.LoopQueue;
import io.mirach.server.store.direct.ReadBatch;
import io.netty.channel.IoEventLoop;
import io.netty.util.concurrent.FastThreadLocal;
import io.netty.util.internal.ThreadExecutorMap;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Gathers the disk reads that come in one turn of an event loop, and has them submitted together:
 * by the loop, or by a thread of their data dir if anything may block. Either way the loop answers
 * each read when its data has come. Confined to its loop.
 */
final class LoopReads {
    // A thread looks its reads up one after the other, and may wait for the disk each time.
    private static final int MAX_READS = 8;
    private static final int MAX_BLOCKS = 64;
    // Reads at a disk that hangs hold the node's memory for requests, and cannot be refused.
    private static final int MAX_BLOCKS_AT_DISK = 1024;

    private static final FastThreadLocal<Optional<LoopReads>> CURRENT =
            new FastThreadLocal<>() {
                @Override
                protected Optional<LoopReads> initialValue() {
                    return ThreadExecutorMap.currentExecutor() instanceof IoEventLoop loop
                            ? Optional.ofNullable(LoopQueue.open(loop))
                                    .map(queue -> new LoopReads(loop, queue))
                            : Optional.empty();
                }
            };

    final Executor loop;
    private final LoopQueue queue;
    private final ReadBatch own = new ReadBatch();
    private final Map<ReaderThreads, List<ServedRead>> forThreads = new LinkedHashMap<>();
    private int blocks;
    private boolean scheduled;

    private LoopReads(Executor loop, LoopQueue queue) {
        this.loop = loop;
        this.queue = queue;
    }

    /** Null unless this thread is an event loop with epoll and asynchronous I/O. */
    static @Nullable LoopReads current() {
        return CURRENT.get().orElse(null);
    }

    /**
     * @param maySubmit whether the loop itself may give it to the disk
     */
    void add(ServedRead read, boolean maySubmit) {
        if (!maySubmit || !read.tryJoin(own)) {
            List<ServedRead> reads =
                    forThreads.computeIfAbsent(read.readers(), first -> new ArrayList<>());
            reads.add(read);
            if (reads.size() >= MAX_READS) {
                forThreads.remove(read.readers());
                handOver(read.readers(), reads);
            }
        }
        blocks += read.blockCount();
        if (blocks >= MAX_BLOCKS) {
            submit();
        } else if (!scheduled) {
            scheduled = true;
            try {
                loop.execute(this::endTurn);
            } catch (RejectedExecutionException ended) {
                endTurn();
            }
        }
    }

    private void endTurn() {
        scheduled = false;
        submit();
    }

    private void submit() {
        blocks = 0;
        // No iterator is kept: the answer to a refused read may bring the next one.
        while (!forThreads.isEmpty()) {
            ReaderThreads readers = forThreads.keySet().iterator().next();
            handOver(readers, Objects.requireNonNull(forThreads.remove(readers)));
        }
        own.submitOnLoop(queue);
    }

    private void handOver(ReaderThreads readers, List<ServedRead> reads) {
        readers.execute(
                reads.size(),
                () -> {
                    ReadBatch batch = new ReadBatch();
                    reads.forEach(read -> read.join(batch));
                    if (readers.loopBlocks.get() <= MAX_BLOCKS_AT_DISK) {
                        batch.submit(queue);
                    } else {
                        batch.run();
                    }
                },
                refusal -> reads.forEach(read -> read.fail(refusal)));
    }
}
