package io.mirach.backup.chain;

import io.mirach.backup.format.PartDraft;
import io.mirach.model.backup.Piece;
import io.mirach.transfer.Difference;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Cuts a piece into parts, which other threads seal and store. Confined to a job's thread. */
final class PieceWriter implements Difference.Sink, AutoCloseable {
    private final StoredChain chain;
    private final Pace pace;
    private final Pipeline pipeline;
    private final Upload.Order order;
    private final int region;
    private byte @Nullable [] buffer;
    private @Nullable PartDraft draft;
    private int parts;
    private long dataBytes;
    private long storedBytes;

    PieceWriter(StoredChain chain, Pace pace, Pipeline pipeline, Upload.Order order, int region) {
        this.chain = chain;
        this.pace = pace;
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

    private PartDraft draft() throws InterruptedException {
        if (draft == null) {
            buffer = pace.takeBuffer();
            draft = new PartDraft(buffer);
        }
        return draft;
    }

    /** Ends the part that is being filled, if there is one. */
    void send() throws InterruptedException {
        PartDraft full = draft;
        byte[] bytes = buffer;
        if (full == null || bytes == null) {
            return;
        }
        String name =
                chain.names.part(order.backup().id().number(), order.attempt(), region, parts++);
        pipeline.start(
                () -> {
                    try {
                        int length = full.seal(chain.key, name);
                        chain.store.put(name, bytes, length, order.lockPiecesUntilMs());
                        return length;
                    } finally {
                        pace.giveBack(bytes);
                    }
                },
                length -> storedBytes += length);
        draft = null;
        buffer = null;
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
            pace.giveBack(buffer);
            buffer = null;
        }
    }
}
