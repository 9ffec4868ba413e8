package io.mirach.server.maintenance;

import io.mirach.protocol.JsonBody;
import io.mirach.protocol.Opcode;
import io.mirach.server.transport.RequestHandler;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * The {@link Repairs} of each data dir: two of them may hold the same group, and a disk that hangs
 * must not hold up the others. Thread-safe.
 */
public final class NodeRepairs implements AutoCloseable {
    private final Function<UUID, Repairs> begin;
    private final Map<UUID, Repairs> ofDir = new ConcurrentHashMap<>();

    /**
     * @param begin makes those of a data dir
     */
    public NodeRepairs(Function<UUID, Repairs> begin) {
        this.begin = begin;
    }

    public Repairs of(UUID dataDir) {
        return ofDir.computeIfAbsent(dataDir, begin);
    }

    /** A data dir has ended. Never blocks. */
    public void drop(UUID dataDir) {
        Optional.ofNullable(ofDir.remove(dataDir)).ifPresent(Repairs::stop);
    }

    /** The opcodes that this answers. */
    public Map<Opcode, RequestHandler> handlers() {
        return Map.of(
                Opcode.COPY_BLOCK,
                (caller, body) -> {
                    RepairMessages.Ask ask = JsonBody.decode(body, RepairMessages.Ask.class);
                    Repairs repairs = ofDir.get(ask.dataDir());
                    return repairs == null
                            ? CompletableFuture.failedFuture(Repairs.notHere(ask))
                            : repairs.answer(ask);
                });
    }

    /** Waits for what is under way. */
    @Override
    public void close() {
        ofDir.values().forEach(Repairs::close);
    }
}
