package io.mirach.server.admin.volume;

import io.mirach.server.admin.http.IdempotencyKey;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.metadata.CreateOnce;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaReply;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Creates volumes and snapshots once for each idempotency key, on the meta leader. Blocks.
 * Thread-safe.
 */
public final class Creations {
    private static final int RECEIPTS_KEPT = 10_000;

    /** Checks a request, logs the command that creates, and returns the id that was drawn. */
    interface Creation {
        long make(Function<MetaCommand, MetaReply> log);
    }

    private final MetaLeader leader;
    // No more than the HTTP server has threads.
    private final Map<String, CompletableFuture<Void>> underWay;

    /**
     * @param underWay shared by all requests
     */
    public Creations(MetaLeader leader, Map<String, CompletableFuture<Void>> underWay) {
        this.leader = leader;
        this.underWay = underWay;
    }

    /** The id of what was created: now, or by the first request under the key. */
    long once(Optional<IdempotencyKey> key, Creation creation) {
        return key.isEmpty() ? creation.make(leader::change) : inTurn(key.get(), creation);
    }

    /** A repetition waits for the first request, whose half-done work would fail its checks. */
    private long inTurn(IdempotencyKey key, Creation creation) {
        CompletableFuture<Void> turn = new CompletableFuture<>();
        CompletableFuture<Void> before = underWay.put(key.key(), turn);
        try {
            if (before != null) {
                MetaLeader.join(before, MetaLeader.CHANGE_TIMEOUT_MS);
            }
            return leader.receipt(key.key())
                    .map(receipt -> receipt.answer(key.request()).orThrow().id())
                    .orElseGet(
                            () ->
                                    creation.make(
                                            command ->
                                                    leader.change(
                                                            new CreateOnce(
                                                                    key.key(),
                                                                    key.request(),
                                                                    RECEIPTS_KEPT,
                                                                    command))));
        } finally {
            underWay.remove(key.key(), turn);
            turn.complete(null);
        }
    }
}
