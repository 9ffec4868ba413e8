package io.mirach.server.node.dir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.mirach.admin.NodeView;
import io.mirach.command.ExitCode;
import io.mirach.model.ClusterLevel;
import io.mirach.model.NodeDuty;
import io.mirach.model.StorageNode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.server.FileTrees;
import io.mirach.server.InProcessCluster;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.node.NodeMigration;
import io.mirach.server.node.config.NodeConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node with two data dirs of level 5, and a third folder that does not exist yet. */
class OlderDirsTest {
    @TempDir Path folder;
    private NodeConfig config;
    private final List<String> told = new ArrayList<>();

    @BeforeEach
    void store() throws IOException {
        config = new InProcessCluster(folder, 1, 3).config(0);
        store(dir(0), 0, 5);
        store(dir(1), 1, 5);
    }

    private Path dir(int index) {
        return config.dataDirs().get(index);
    }

    private void store(Path dir, int id, int level) throws IOException {
        DirIdentity first =
                new DirIdentity(
                        DirIdentity.FORMAT,
                        MetaFixtures.CLUSTER,
                        new UUID(0, id),
                        config.name(),
                        MetaFixtures.META_GROUP,
                        List.of(),
                        Optional.empty());
        Files.createDirectories(dir);
        Json.mapper()
                .writeValue(
                        dir.resolve(NodeDir.IDENTITY_FILE).toFile(), first.raised(level, "0.5.0"));
    }

    private int levelOf(Path dir) throws IOException {
        return NodeDir.readIdentity(dir, config.name()).orElseThrow().level();
    }

    private void migrate() {
        NodeMigration.run(config, told::add);
    }

    @Test
    void aStartChangesNothingAndNamesBothWays() throws IOException {
        Map<Path, String> before = FileTrees.describe(folder);

        assertThatThrownBy(() -> NodeIdentity.open(config))
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> {
                            assertThat(e.remedy()).contains("0.6.0", "mirach node migrate");
                            // The service pauses after this one.
                            assertThat(ExitCode.of(e.code())).isEqualTo(ExitCode.USAGE);
                        });

        assertThat(FileTrees.describe(folder)).isEqualTo(before);
    }

    @Test
    void aMigrationKeepsOwnersLeavesNewDisksAloneAndCanBeRepeated() throws IOException {
        Path identity = dir(0).resolve(NodeDir.IDENTITY_FILE);
        Files.setPosixFilePermissions(identity, PosixFilePermissions.fromString("rw-------"));
        if (Files.getAttribute(identity, "unix:uid").equals(0)) {
            Files.setAttribute(identity, "unix:uid", 7480);
            Files.setAttribute(identity, "unix:gid", 7481);
        }
        Map<String, Object> owner = Files.readAttributes(identity, "unix:uid,gid,mode");
        Files.writeString(dir(0).resolve("mirach-dir.json.migrating"), "what a kill has left");

        migrate();

        assertThat(List.of(levelOf(dir(0)), levelOf(dir(1)))).containsOnly(6);
        assertThat(dir(0).toFile().list()).containsOnly(NodeDir.IDENTITY_FILE, NodeDir.LOCK_FILE);
        for (Path file : List.of(identity, dir(0).resolve(NodeDir.LOCK_FILE))) {
            assertThat(Files.readAttributes(file, "unix:uid,gid,mode")).isEqualTo(owner);
        }
        assertThat(dir(2)).doesNotExist();

        Map<Path, String> once = FileTrees.describe(folder);
        migrate();
        assertThat(FileTrees.describe(folder)).isEqualTo(once);
        NodeIdentity.open(config).close();
    }

    /** As after a killed migration, or a raise that a disk has missed. */
    @Test
    void aNodeWithOneMarkedDirMarksTheOthers() throws IOException {
        store(dir(1), 1, 6);

        try (NodeIdentity node = NodeIdentity.open(config)) {
            node.update(node.disks().at(dir(0)).orElseThrow()).join();
        }

        assertThat(levelOf(dir(0))).isEqualTo(6);
    }

    @Test
    void disksThatWereAddedOutsideTheConfigurationAreMarkedToo() throws IOException {
        Path added = folder.resolve("added");
        Path foreign = folder.resolve("foreign");
        store(added, 7, 5);
        store(foreign, 99, 5);
        Json.mapper()
                .writeValue(
                        dir(0).resolve(DirRoster.FILE).toFile(),
                        DirRoster.of(
                                List.of(
                                        new DirRoster.Entry(
                                                new UUID(0, 7), 2, added.toString(), ""),
                                        new DirRoster.Entry(
                                                new UUID(0, 8), 3, foreign.toString(), ""))));

        migrate();

        assertThat(levelOf(added)).isEqualTo(6);
        assertThat(levelOf(foreign)).isEqualTo(5);
    }

    @Test
    void aDamagedDirIsLeftOutButSomeDataMustBeFound() throws IOException {
        Files.writeString(dir(0).resolve(NodeDir.IDENTITY_FILE), "{bad");
        migrate();
        assertThat(told).anyMatch(line -> line.startsWith(dir(0) + " is left out"));

        Files.delete(dir(0).resolve(NodeDir.IDENTITY_FILE));
        Files.delete(dir(1).resolve(NodeDir.IDENTITY_FILE));
        assertThatThrownBy(this::migrate).hasMessageContaining("no data of node");
    }

    @Test
    void aRunningNodeIsNotMigrated() throws IOException {
        FileChannel lock = NodeDir.lock(dir(1));
        try (lock) {
            assertThatThrownBy(this::migrate).hasMessageContaining("is in use");
        }

        assertThat(levelOf(dir(0))).isEqualTo(5);
    }

    @Test
    void aMigrationWaitsUntilNoNodeAnswersWithAnOlderRelease() throws IOException {
        AtomicInteger level = new AtomicInteger(6);
        HttpServer other =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        String address = "127.0.0.1:" + other.getAddress().getPort();
        other.createContext(
                "/v1/node",
                exchange -> {
                    byte[] view =
                            Json.mapper()
                                    .writeValueAsBytes(
                                            new NodeView(
                                                    "other",
                                                    "",
                                                    true,
                                                    Optional.of(MetaFixtures.CLUSTER),
                                                    address,
                                                    address,
                                                    "",
                                                    "",
                                                    Map.of(),
                                                    List.of(),
                                                    0,
                                                    OptionalInt.of(level.get()),
                                                    OptionalInt.of(16)));
                    exchange.sendResponseHeaders(200, view.length);
                    exchange.getResponseBody().write(view);
                    exchange.close();
                });
        other.start();
        try {
            StorageNode node =
                    new StorageNode(
                            "other",
                            MetaFixtures.node(2).dataDirs(),
                            address,
                            address,
                            "",
                            "",
                            Map.of(),
                            NodeDuty.FULL);
            Json.mapper()
                    .writeValue(
                            dir(1).resolve(MapCache.WHOLE).toFile(),
                            MetaFixtures.after(MetaFixtures.form())
                                    .image()
                                    .orElseThrow()
                                    .withNodes(Map.of("other", node)));

            assertThatThrownBy(this::migrate).hasMessageContaining("still runs an older release");
            assertThat(levelOf(dir(0))).isEqualTo(5);

            level.set(ClusterLevel.NEWEST);
            migrate();
            assertThat(levelOf(dir(0))).isEqualTo(6);
        } finally {
            other.stop(0);
        }
    }
}
