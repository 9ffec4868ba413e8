package io.mirach.backup.chain;

import io.mirach.backup.format.PartDraft;
import io.mirach.model.backup.Piece;
import io.mirach.transfer.Difference;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Cuts a piece into parts, which other threads seal and store. Confined to a job's thread. */
final class PieceWriter implements Difference.Sink, AutoCloseable {
    private final StoredChain chain;
    private final Pace.Share memory;
    private final Pipeline pipeline;
    private final Upload.Order order;
    private final int region;
    private Pace.@Nullable Buffer buffer;
    private @Nullable PartDraft draft;
    private int parts;
    private long dataBytes;
    private long storedBytes;

    PieceWriter(
            StoredChain chain,
            Pace.Share memory,
            Pipeline pipeline,
            Upload.Order order,
            int region) {
        this.chain = chain;
        this.memory = memory;
        this.pipeline = pipeline;
        this.order = order;
        this.region = region;
    }

    @Override
    public void data(long offsetBytes, byte[] from, int start, int lengthBytes)
            throws InterruptedException {
        for (int at = 0; at < lengthBytes; ) {
            at += draft().data(offsetBytes + at, from, start + at, lengthBytes - at);
            if (at < lengthBytes) {
                send();
            }
        }
        dataBytes += lengthBytes;
    }

    @Override
    public void zeroes(long offsetBytes, int lengthBytes) throws InterruptedException {
        while (!draft().zeroes(offsetBytes, lengthBytes)) {
            send();
        }
    }

    /** The readers that go next may need the draft's memory. */
    @Override
    public void pause() throws InterruptedException {
        send();
    }

    private PartDraft draft() throws InterruptedException {
        if (draft == null) {
            buffer = memory.takeBuffer();
            draft = new PartDraft(buffer.bytes);
        }
        return draft;
    }

    /** Ends the part that is being filled, if there is one. */
    void send() throws InterruptedException {
        PartDraft full = draft;
        Pace.Buffer sent = buffer;
        if (full == null || sent == null) {
            return;
        }
        String name =
                chain.names.part(order.backup().id().number(), order.attempt(), region, parts++);
        pipeline.start(
                () -> {
                    try {
                        int length = full.seal(chain.key, name);
                        chain.store.put(name, sent.bytes, length, order.lockPiecesUntilMs());
                        return length;
                    } finally {
                        sent.giveBack();
                    }
                },
                length -> storedBytes += length);
        draft = null;
        buffer = null;
    }

    /**
     * For reading an older part. If that has to wait, the draft is sent first: merges that wait
     * with their drafts could wait for each other.
     */
    BufferBudget.Lease anotherPart() throws InterruptedException {
        Optional<BufferBudget.Lease> free = memory.tryTakePart();
        if (free.isPresent()) {
            return free.get();
        }
        send();
        return memory.takePart();
    }

    /** Once the pipeline has finished its parts. Empty if it was given nothing. */
    Optional<Piece> piece() {
        return parts == 0
                ? Optional.empty()
                : Optional.of(
                        new Piece(
                                order.backup().id().number(),
                                order.attempt(),
                                parts,
                                dataBytes,
                                storedBytes,
                                order.lockPiecesUntilMs()));
    }

    @Override
    public void close() {
        if (buffer != null) {
            buffer.giveBack();
            buffer = null;
        }
    }
}
