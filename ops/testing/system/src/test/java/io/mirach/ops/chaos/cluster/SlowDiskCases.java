package io.mirach.ops.chaos.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.StatusView;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.MirachClientConfig;
import io.mirach.client.MirachClients;
import io.mirach.client.transport.EventLoops;
import io.mirach.model.Attachment;
import io.mirach.model.Slot;
import io.mirach.model.Volume;
import io.mirach.ops.clients.SharedCluster;
import io.mirach.protocol.MirachException;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Each fsync of a leader's Raft log takes 300 ms longer, while a client writes. */
public abstract class SlowDiskCases {
    private static final int LIMIT_SECONDS = 120;
    private static final int EXTENT_BYTES = Volume.MIN_EXTENT_BYTES;

    @Test
    void slowDiskLosesItsLeaderships() throws Exception {
        Cluster cluster = SharedCluster.get().processes();
        assumeThat(cluster.equipment().lacks(Set.of(Gear.DISK_ERRORS))).isEmpty();
        cluster.createVolume("slow", (long) Slot.COUNT * EXTENT_BYTES, EXTENT_BYTES);
        MirachClientConfig config =
                MirachClientConfig.of(cluster.endpoints(), "slow", "here", "secret");
        try (EventLoops loops = EventLoops.start("slow-disk", 1);
                MirachClient client =
                        MirachClients.connect(config, loops).get(LIMIT_SECONDS, TimeUnit.SECONDS)) {
            slowDownTheLeader(
                    cluster,
                    client.attach("slow", Attachment.Mode.READ_WRITE)
                            .get(LIMIT_SECONDS, TimeUnit.SECONDS));
        }
    }

    private static void slowDownTheLeader(Cluster cluster, AttachedVolume volume) throws Exception {
        ClusterNode leader = cluster.awaitLeader(1);
        AtomicBoolean enough = new AtomicBoolean();
        CompletableFuture<Void> writes =
                CompletableFuture.runAsync(() -> writeUntil(enough, volume));
        leader.breakDisk("d300", "raft");
        try {
            await().atMost(Duration.ofSeconds(LIMIT_SECONDS))
                    .until(() -> cluster.awaitLeader(1) != leader);
            // The meta group may have moved too, and its new leader must hear the node first.
            await().atMost(Duration.ofSeconds(LIMIT_SECONDS))
                    .ignoreExceptionsInstanceOf(MirachException.class)
                    .untilAsserted(
                            () ->
                                    assertThat(cluster.admin().status().reasons())
                                            .filteredOn(reason -> reason.code().equals("DISK_SLOW"))
                                            .extracting(StatusView.Reason::detail)
                                            .singleElement()
                                            .asString()
                                            .contains(leader.name()));
        } finally {
            leader.healDisk();
            enough.set(true);
        }
        writes.get(LIMIT_SECONDS, TimeUnit.SECONDS);
    }

    private static void writeUntil(AtomicBoolean enough, AttachedVolume volume) {
        byte[] block = new byte[4096];
        for (long slot = 0; !enough.get(); slot = (slot + 1) % Slot.COUNT) {
            volume.write(slot * EXTENT_BYTES, Unpooled.wrappedBuffer(block)).join();
        }
    }
}
