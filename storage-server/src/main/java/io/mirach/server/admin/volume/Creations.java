package io.mirach.server.admin.volume;

import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.http.IdempotencyKey;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.metadata.AboutVolume;
import io.mirach.server.metadata.CreateOnce;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.Receipt;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Creates and changes volumes and snapshots once for each idempotency key, on the meta leader.
 * Blocks. Thread-safe.
 */
public final class Creations {
    private static final int RECEIPTS_KEPT = 10_000;

    /** Checks a request, logs the command that creates, and returns the id that was drawn. */
    interface Creation {
        long make(Function<MetaCommand, MetaReply> log);
    }

    /**
     * What was created.
     *
     * @param repeatedKey the key, if an earlier request under it did that
     */
    record Made(long id, Optional<String> repeatedKey) {}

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

    /** Creates, unless a request under the same key has. */
    Made once(Optional<IdempotencyKey> key, Receipt.Kind kind, Creation creation) {
        return key.isEmpty()
                ? new Made(creation.make(leader::change), Optional.empty())
                : inTurn(ofCaller(key.get()), Optional.of(kind), creation);
    }

    /**
     * Changes a volume, unless a request under the same key has.
     *
     * @param change checks the request
     */
    public VolumeId changeOnce(Optional<IdempotencyKey> key, Supplier<AboutVolume> change) {
        leader.awaitReady();
        if (key.isPresent()) {
            return new VolumeId(
                    inTurn(
                                    ofCaller(key.get()),
                                    Optional.empty(),
                                    log -> log.apply(change.get()).id())
                            .id());
        }
        AboutVolume checked = change.get();
        leader.change(checked.revision().isPresent() ? checked : checked.change());
        return checked.volume();
    }

    private IdempotencyKey ofCaller(IdempotencyKey key) {
        return leader.caller()
                .tenant()
                .map(name -> key.within(leader.readyImage().project(name)))
                .orElse(key);
    }

    /**
     * Of something that is gone: whether this was a repetition, and all further ones will fail too.
     */
    boolean isSpent(Made made) {
        return made.repeatedKey().filter(leader.state().receipts()::containsKey).isPresent();
    }

    /**
     * @param volumes in words, with a leading space; may be empty
     * @param result what is not there
     */
    MirachException aborted(String volumes, String result) {
        return new MirachException(
                        ErrorCode.SNAPSHOT_ABORTED,
                        "not all placement groups" + volumes + " answered in time: " + result)
                .withRemedy(
                        "see 'mirach status', and repeat the command when all placement groups are healthy");
    }

    /** A repetition waits for the first request, whose half-done work would fail its checks. */
    private Made inTurn(IdempotencyKey key, Optional<Receipt.Kind> kind, Creation creation) {
        CompletableFuture<Void> turn = new CompletableFuture<>();
        CompletableFuture<Void> before = underWay.put(key.key(), turn);
        try {
            if (before != null) {
                MetaLeader.join(before, MetaLeader.CHANGE_TIMEOUT_MS);
            }
            Optional<Receipt> receipt = leader.receipt(key.key());
            if (receipt.isPresent()) {
                return new Made(
                        receipt.get().answer(key.request()).orThrowUnlogged().id(),
                        Optional.of(key.key()));
            }
            long id =
                    creation.make(
                            command ->
                                    leader.change(
                                            new CreateOnce(
                                                    key.key(),
                                                    key.request(),
                                                    RECEIPTS_KEPT,
                                                    command,
                                                    kind)));
            return new Made(id, Optional.empty());
        } finally {
            underWay.remove(key.key(), turn);
            turn.complete(null);
        }
    }
}
