package io.mirach.server.transport;

import static io.mirach.server.TestRecords.snapshotOf;
import static io.mirach.server.transport.ClientDataPathTest.assertFails;
import static io.mirach.server.transport.ClientDataPathTest.bytesOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.client.OpenSnapshot;
import io.mirach.model.LayerId;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A snapshot is read from a placement group that lacks its volume, as after a recovery. */
class OpenSnapshotFailureTest extends ClientOnFakeCluster {
    private byte[] written;
    private CompletableFuture<ByteBuf> read;

    @BeforeEach
    void readFromAGroupWithoutTheVolume() throws Exception {
        join(writeBlocks(1));
        written = bytesOf(volume.read(0, 4096));
        Volume before = cluster.volume();
        Snapshot taken =
                snapshotOf(1, "one", before.head(), before.sizeBytes(), Snapshot.State.READY, 1);
        setVolumes(
                Map.of(before.id(), before.with(new LayerId(2), List.of(taken), Optional.empty())));
        OpenSnapshot snapshot =
                client.openSnapshot(new SnapshotName(FakeCluster.VOLUME, "one")).get();
        AtomicInteger refusals = new AtomicInteger();
        cluster.fault =
                (node, opcode, body, real) -> {
                    if (opcode != Opcode.READ) {
                        return FakeCluster.NONE.handle(node, opcode, body, real);
                    }
                    body.release();
                    refusals.incrementAndGet();
                    return CompletableFuture.failedFuture(
                            new MirachException(ErrorCode.NO_SUCH_VOLUME, "not in this group"));
                };
        read = snapshot.read(0, 4096);
        await().until(() -> read.isDone() || refusals.get() > 2);
    }

    @Test
    void theReadWaitsUntilTheGroupHasTheVolumeAgain() {
        cluster.fault = FakeCluster.NONE;
        assertThat(bytesOf(read)).isEqualTo(written);
    }

    @Test
    void theReadFailsWhenTheMapDropsTheVolume() {
        setVolumes(Map.of());
        assertFails(read, ErrorCode.NO_SUCH_SNAPSHOT);
    }

    private void setVolumes(Map<VolumeId, Volume> volumes) {
        cluster.change(old -> FakeCluster.with(old, volumes, Map.of(), old.placementGroups()));
    }
}
