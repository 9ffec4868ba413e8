package io.mirach.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.mirach.client.transport.NodeAddress;
import io.mirach.model.ClusterLevel;
import io.mirach.model.LayerId;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.MetaCommandCodec;
import io.mirach.server.store.ChunkStores;
import io.mirach.server.store.StoreConfig;
import io.mirach.server.store.StoreMemory;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.failure.StoreFailureListener;
import io.mirach.server.store.format.LayerRecord;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

class NodeStartCommandTest {
    @Test
    void whatANewerReleaseWroteIsNoFaultOfTheDisk() {
        List<Throwable> failures =
                List.of(
                        catchThrowable(
                                () ->
                                        MetaCommandCodec.decode(
                                                Unpooled.copiedBuffer(
                                                        "\2{\"command\": \"split\"}",
                                                        StandardCharsets.UTF_8))),
                        catchThrowable(
                                () -> MetaCommandCodec.decode(Unpooled.buffer().writeByte(9))),
                        catchThrowable(
                                () ->
                                        LayerRecord.decode(
                                                new LayerId(1), Unpooled.buffer().writeByte(9))));
        assertThat(failures)
                .map(failure -> NodeStartCommand.ending("Entry 7", failure))
                .allSatisfy(
                        told -> {
                            assertThat(told.code()).isEqualTo(ErrorCode.UNSUPPORTED_VERSION);
                            assertThat(told.remedy())
                                    .contains("above level " + ClusterLevel.NEWEST);
                        });
        assertThat(NodeStartCommand.ending("Entry 7", new IOException("bad disk")).code())
                .isEqualTo(ErrorCode.INTERNAL);
    }

    @Test
    void remedyOfAFullDiskIsRoomAndThatOfABrokenOneIsInTheSystemsLog() {
        assertThat(NodeStartCommand.remedy("The log could not be written: No space left on device"))
                .startsWith("free space")
                .doesNotContain("dmesg");
        assertThat(NodeStartCommand.remedy("The log could not be written: Input/output error"))
                .contains("dmesg");
    }

    @Test
    void remedyOfADamagedStoreIsToReplaceIt(@TempDir Path dir) throws IOException {
        NodeAddress address = new NodeAddress("10.0.0.2", 7480);
        Path config = Path.of("node.yaml");
        try (StoreMemory memory = new StoreMemory(StoreConfig.defaults())) {
            ChunkStores.open(dir, memory, StoreFailureListener.NONE).close();
            Files.writeString(dir.resolve("CURRENT"), "MANIFEST-0");
            assertThatThrownBy(() -> ChunkStores.open(dir, memory, StoreFailureListener.NONE))
                    .isInstanceOfSatisfying(
                            StoreException.class,
                            damaged ->
                                    assertThat(
                                                    NodeStartCommand.remedyAtStart(
                                                            damaged, address, config))
                                            .contains("mirach node add 10.0.0.2:7480 --replace"));
        }
        assertThat(NodeStartCommand.remedyAtStart(new IOException("in use"), address, config))
                .isEqualTo("free the address or the disk, or change node.yaml");
    }

    @Test
    void damageThatKeepsRaftFromStartingIsRemediedByAReplacement() {
        Status status = new Status(Status.Code.Corruption, Status.SubCode.None, "bad checksum");
        StoreException damage = StoreException.ofRead("get failed", new RocksDBException(status));
        IOException failure =
                new IOException("Raft did not start", new CompletionException(damage));
        assertThat(
                        NodeStartCommand.remedyAtStart(
                                failure, new NodeAddress("10.0.0.2", 7480), Path.of("node.yaml")))
                .contains("mirach node add 10.0.0.2:7480 --replace");
    }
}
