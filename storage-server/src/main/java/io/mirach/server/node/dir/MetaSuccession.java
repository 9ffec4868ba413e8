package io.mirach.server.node.dir;

import io.mirach.model.ClusterImage;
import io.mirach.protocol.Json;
import io.mirach.raft.DurableFiles;
import io.mirach.raft.RoleChange;
import io.mirach.raft.StateDamagedException;
import io.mirach.server.metadata.MetaGeneration;
import io.mirach.server.metadata.MetaRebuild;
import io.mirach.server.metadata.MetaStateCopy;
import io.mirach.server.metadata.MetadataStateMachine;
import io.mirach.server.security.Certificates;
import io.mirach.server.store.ChunkStores;
import io.mirach.server.store.MetaStore;
import io.mirach.server.store.failure.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * A data dir's part in a recovery of the meta group. The steps are those of {@link
 * RaftHost#succeed}, but the state is rebuilt as it is handed over. The order lies in a file until
 * then, so that a start can finish it. Blocks.
 */
public final class MetaSuccession {
    private static final String FILE = "meta-recovery.json";

    private static final MetadataStateMachine.Listener UNHEARD =
            new MetadataStateMachine.Listener() {
                @Override
                public void applied(ClusterImage image) {}

                @Override
                public void roleChanged(RoleChange change) {}
            };

    private MetaSuccession() {}

    /** Without effect until the old replica is retired. */
    public static void prepare(Path dataDir, MetaRebuild order) throws IOException {
        DurableFiles.replace(dataDir.resolve(FILE), Json.mapper().writeValueAsBytes(order));
    }

    /** See {@link RaftHost.StateMachines#handOver}. The old state stays. */
    static void handOver(Path dataDir, ChunkStores stores, UUID from, UUID to) {
        Path file = dataDir.resolve(FILE);
        try (MetadataStateMachine old = unheard(stores, from);
                MetadataStateMachine next = unheard(stores, to)) {
            if (next.image().isEmpty()) {
                MetaRebuild order = Json.mapper().readValue(file.toFile(), MetaRebuild.class);
                MetaStateCopy last = old.export();
                next.offer(
                        new MetaStateCopy(
                                last.position(),
                                order.applyTo(
                                        last.state(),
                                        () ->
                                                Certificates.newAuthority(
                                                        order.topology().clusterId(),
                                                        Optional.empty(),
                                                        Instant.ofEpochMilli(
                                                                order.order().timeMs())))));
                next.install();
            }
            Files.deleteIfExists(file);
        } catch (IOException e) {
            throw new StoreException("cannot use " + file, e);
        }
    }

    /**
     * Opens a meta group that the node does not follow. An older one is refused, which quarantines
     * its replica. A newer one was just made here, and the node hears of its map at the next start.
     */
    static MetadataStateMachine openOther(ChunkStores stores, UUID other, UUID followed) {
        if (MetaGeneration.of(other) < MetaGeneration.of(followed)) {
            throw new StateDamagedException(
                    "the metadata group was recovered, and goes on as Raft group " + followed);
        }
        return unheard(stores, other);
    }

    private static MetadataStateMachine unheard(ChunkStores stores, UUID group) {
        MetaStore store = stores.metaStore(group);
        try {
            return new MetadataStateMachine(store, UNHEARD);
        } catch (RuntimeException e) {
            store.close();
            throw e;
        }
    }
}
