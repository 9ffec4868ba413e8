package io.mirach.server.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.DataDirView;
import io.mirach.admin.NodeInitRequest;
import io.mirach.client.transport.LoopConfig;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.node.dir.NewDirs;
import io.mirach.server.node.dir.NodeIdentity;
import io.mirach.server.store.StoreConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodeConfigFileTest {
    private static final String GOOD =
            """
            name: node-1
            data-dirs: [/data/one, /data/two]
            native-address: 127.0.0.1:7481
            http-address: 127.0.0.1:7480
            raft-address: 127.0.0.1:7482
            """;

    @TempDir Path folder;

    private NodeConfig read(String text) throws IOException {
        Path file = folder.resolve("node.yaml");
        Files.writeString(file, text);
        return NodeConfigFile.read(file);
    }

    @Test
    void defaultsAreFilledIn() throws IOException {
        NodeConfig config = read(GOOD);
        assertThat(config.dataDirs()).containsExactly(Path.of("/data/one"), Path.of("/data/two"));
        assertThat(config.raftAddressOf(1)).isEqualTo("127.0.0.1:7483");
        assertThat(config.zone()).isEmpty();
        assertThat(config.store().writeBufferBytes()).isEqualTo(StoreConfig.AUTOMATIC);
    }

    @Test
    void aNodeOnLoopbackWithoutAuthenticationRefusesOtherUsers() throws IOException {
        assertThat(read(GOOD).security().refuseOtherUsers()).isTrue();
        for (String text :
                List.of(
                        GOOD + "refuse-other-users: false",
                        GOOD + "state-dir: /state",
                        GOOD.replace("127.", "10."))) {
            assertThat(read(text).security().refuseOtherUsers()).as(text).isFalse();
        }
    }

    @Test
    void scrubAndMergeRatesAreOptionalButNeverZero() throws IOException {
        assertThat(read(GOOD).replication().scrubBytesPerSecond()).isZero();
        assertThat(read(GOOD).replication().mergeBytesPerSecond()).isZero();
        for (String key : new String[] {"scrub-rate", "merge-rate"}) {
            assertThatThrownBy(() -> read(GOOD + "limits: {" + key + ": 0}"))
                    .hasMessageContaining(key + ": at least 1MiB");
        }
    }

    @Test
    void theBackfillRateIsOptionalAndCanBeLifted() throws IOException {
        assertThat(read(GOOD).replication().backfillBytesPerSecondOr(7)).isEqualTo(7);
        assertThat(
                        read(GOOD + "limits: {backfill-rate: unlimited}")
                                .replication()
                                .backfillBytesPerSecond())
                .isEqualTo(Long.MAX_VALUE);
        assertThatThrownBy(() -> read(GOOD + "limits: {backfill-rate: 0}"))
                .hasMessageContaining("at least 1MiB");
    }

    @Test
    void everyKeyIsTaken() throws IOException {
        NodeConfig config =
                read(
                        GOOD
                                + """
                                zone: z
                                rack: r
                                labels: {disk: nvme}
                                limits:
                                  block-cache: 8MiB
                                  read-cache: 0
                                  write-buffers: 1GiB
                                  raft-queue: 4096KiB
                                  scrub-rate: 3MiB
                                  merge-rate: 2MiB
                                  reclaim-rate: 5MiB
                                  defragment-after: 7s
                                  writes-in-flight: 16MiB
                                  write-share: 1MiB
                                  reader-threads: 3
                                  queued-reads: 10
                                  threads: 4
                                  busy-poll: false
                                """);
        assertThat(config.zone()).isEqualTo("z");
        assertThat(config.rack()).isEqualTo("r");
        assertThat(config.labels()).isEqualTo(Map.of("disk", "nvme"));
        assertThat(config.store().blockCacheBytes()).isEqualTo(8 << 20);
        assertThat(config.store().readCacheBytes()).isZero();
        assertThat(config.store().writeBufferBytes()).isEqualTo(1 << 30);
        assertThat(config.replication().queueBytes()).isEqualTo(4 << 20);
        assertThat(config.replication().scrubBytesPerSecond()).isEqualTo(3 << 20);
        assertThat(config.replication().mergeBytesPerSecond()).isEqualTo(2 << 20);
        assertThat(config.store().reclaimBytesPerSecond()).isEqualTo(5 << 20);
        assertThat(config.store().defragmentAfter()).hasSeconds(7);
        assertThat(config.chunks().maxWriteBytesInFlight()).isEqualTo(16 << 20);
        assertThat(config.chunks().writeShareBytes()).isEqualTo(1 << 20);
        assertThat(config.chunks().readerThreads()).isEqualTo(3);
        assertThat(config.chunks().maxQueuedReads()).isEqualTo(10);
        assertThat(config.eventLoops()).isEqualTo(new LoopConfig(4, false));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "zoen: z | zoen",
                "limits: {cache: 1MiB} | cache",
                "limits: {read-cache: 900TiB} | limits.read-cache",
                "limits: {block-cache: lots} | limits.block-cache",
                "limits: {threads: 0} | limits.threads",
                "limits: {block-cache: 1KiB} | limits.block-cache",
                "limits: {write-buffers: 1KiB} | limits.write-buffers",
                "limits: {writes-in-flight: 4KiB} | limits.writes-in-flight",
                "limits: {reader-threads: 0} | limits.reader-threads",
                "limits: {queued-reads: 0} | limits.queued-reads",
                "name: again | name",
                "labels: [] | labels",
                "zone: 'a b' | zone",
            })
    void whatIsWrongIsNamed(String line, String named) {
        assertThatThrownBy(() -> read(GOOD + line + "\n"))
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> assertThat(e.code()).isEqualTo(ErrorCode.INVALID_CONFIG))
                .hasMessageContaining("node.yaml")
                .hasMessageContaining(named);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "name: node-1 | '' | name",
                "name: node-1 | name: '../x' | name",
                "native-address: 127.0.0.1:7481 | native-address: 0.0.0.0:7481 | native-address",
                "native-address: 127.0.0.1:7481 | native-address: 127.0.0.1:0 | native-address",
                "native-address: 127.0.0.1:7481 | native-address: 127.0.0.1:7483 | overlap",
                "http-address: 127.0.0.1:7480 | http-address: here | http-address",
                "raft-address: 127.0.0.1:7482 | raft-address: 127.0.0.1:65535 | raft-address",
                "'data-dirs: [/data/one, /data/two]' | 'data-dirs: []' | data-dirs",
                "'data-dirs: [/data/one, /data/two]' | 'data-dirs: [/a, /b/../a]' | data-dirs",
            })
    void wrongValuesAreRefused(String line, String replacement, String named) {
        assertThatThrownBy(() -> read(GOOD.replace(line, replacement)))
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> assertThat(e.code()).isEqualTo(ErrorCode.INVALID_CONFIG))
                .hasMessageContaining(named);
    }

    @Test
    void aMissingOrEmptyFileIsAConfigurationError() {
        assertThatThrownBy(() -> NodeConfigFile.read(folder.resolve("none.yaml")))
                .hasMessageContaining("does not exist");
        assertThatThrownBy(() -> read("")).isInstanceOf(MirachException.class);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "device-class: NVMe | device-class: a class name",
                "device-classes: {/data/one: a b} | /data/one: a class name",
                "device-classes: {/data/one: } | /data/one",
                "device-classes: {/data/on: ssd} | /data/on is not in data-dirs",
                "device-classes: {/data/one: a, /data/one/: b} | named twice",
                "device-classes: ssd | device-classes"
            })
    void aMistakeInTheClassesIsNamed(String line, String message) {
        assertThatThrownBy(() -> read(GOOD + line))
                .isInstanceOf(MirachException.class)
                .hasMessageContaining(message);
    }

    @Test
    void anAddedDiskGetsItsClassFromTheFileAsItIsNow() throws IOException {
        String both = GOOD.replace("/data", folder.toString());
        String two = Files.createDirectory(folder.resolve("two")).toString();
        NodeConfig first = read(both.replace(", " + two, "") + "device-class: ssd");
        try (NodeIdentity node = NodeIdentity.open(first)) {
            node.initialise(
                    new NodeInitRequest(
                            new UUID(1, 1), new UUID(1, 2), List.of(new UUID(0, 1)), List.of(), 6));
            NewDirs dirs = new NewDirs(first, node, id -> false);
            Files.writeString(folder.resolve("node.yaml"), both + "device-clas: nvme");
            assertThatThrownBy(() -> dirs.prepare(two)).hasMessageContaining("device-clas");
            assertThat(Path.of(two)).isEmptyDirectory();

            NodeConfig next =
                    read(both + "device-class: hdd\ndevice-classes: {" + two + "/./: nvme}");
            dirs.prepare(two);
            assertThat(node.disks().classOf(two)).isEqualTo("nvme");
            assertThat(next.deviceClasses().of(Path.of(two))).isEqualTo("nvme");
            assertThat(node.view().dataDirs()).map(DataDirView::deviceClass).containsExactly("ssd");
        }
    }
}
