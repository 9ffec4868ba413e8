package io.mirach.server.chunk;

import io.mirach.server.store.copy.CopyReceiver;
import io.mirach.server.store.copy.CopySource;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

/** One round of a copy in place, page by page. */
final class CopyRound implements AutoCloseable {
    private static final ByteBufAllocator UNTRACED = new UnpooledByteBufAllocator(true, true);

    final CopySource source;
    final CopyReceiver receiver;
    final Queue<ByteBuf> pages = new ArrayDeque<>();
    private long receivedBytes;

    /**
     * @param syncs may drop its tasks: the receiver then syncs as late as it can
     */
    CopyRound(Replica from, Replica to, boolean mayBeLast, int pageBytes, Executor syncs) {
        source = from.machine.giveCopy(to.machine.copyRequest(), mayBeLast ? Long.MAX_VALUE : 0);
        receiver = to.machine.receiveCopy(source.opening(), pageBytes, syncs);
    }

    /** Returns the bytes of all pages. */
    static long untilInstalled(Replica from, Replica to) {
        long received = 0;
        do {
            try (CopyRound round = new CopyRound(from, to, true, 1 << 20, Runnable::run)) {
                round.finish();
                received += round.receivedBytes;
            }
        } while (to.machine.imported().isEmpty());
        to.machine.install();
        return received;
    }

    /** Has up to so many pages on their way. */
    void ask(int inFlight) {
        for (int i = pages.size(); i < inFlight; i++) {
            receiver.nextRequest()
                    .ifPresent(request -> pages.add(source.answer(request, UNTRACED)));
        }
    }

    void step(int inFlight) {
        ask(inFlight);
        ByteBuf page = pages.remove();
        receivedBytes += page.readableBytes();
        try {
            receiver.take(page);
        } finally {
            page.release();
        }
    }

    void finish() {
        while (!receiver.isDone()) {
            step(4);
        }
    }

    @Override
    public void close() {
        pages.forEach(ByteBuf::release);
        receiver.close();
        source.close();
    }
}
