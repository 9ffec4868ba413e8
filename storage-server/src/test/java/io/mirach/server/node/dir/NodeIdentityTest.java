package io.mirach.server.node.dir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.NodeInitRequest;
import io.mirach.model.ClusterLevel;
import io.mirach.model.DataDir;
import io.mirach.model.StorageNode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.server.InProcessCluster;
import io.mirach.server.NodeDraft;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.config.SecurityConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeIdentityTest {
    private static final List<UUID> IDS = List.of(new UUID(0, 1), new UUID(0, 2), new UUID(0, 3));

    @TempDir Path folder;
    private NodeConfig config;

    @BeforeEach
    void configure() {
        config = new InProcessCluster(folder, 1, 3).config(0);
    }

    private Path dir(int index) {
        return config.dataDirs().get(index);
    }

    private static NodeInitRequest request(int level) {
        return new NodeInitRequest(new UUID(1, 1), new UUID(1, 2), IDS, List.of(), level);
    }

    private StorageNode initialised() throws IOException {
        try (NodeIdentity node = NodeIdentity.open(config)) {
            node.initialise(request(ClusterLevel.OLDEST_SERVING));
            return node.asStorageNode();
        }
    }

    private void pullTheFirstAndSwapTheOthers() throws IOException {
        Files.move(dir(0), folder.resolve("pulled"));
        Files.move(dir(1), folder.resolve("aside"));
        Files.move(dir(2), dir(1));
        Files.move(folder.resolve("aside"), dir(2));
    }

    @Test
    void dirsKeepTheirPortsWhereverTheyAreMounted() throws IOException {
        StorageNode before = initialised();
        pullTheFirstAndSwapTheOthers();

        try (NodeIdentity node = NodeIdentity.open(config)) {
            assertThat(node.asStorageNode()).isEqualTo(before);
            assertThat(node.view().dataDirs())
                    .map(view -> Path.of(view.path()))
                    .containsExactly(dir(0), dir(2), dir(1));
            assertThat(node.view().initialised()).isFalse();
            assertThat(node.level()).isEqualTo(ClusterLevel.OLDEST_SERVING);
        }
    }

    @Test
    void withoutAListOfDisksTheKeptMapTellsThePorts() throws IOException {
        StorageNode before = initialised();
        try (NodeIdentity node = NodeIdentity.open(config)) {
            Json.mapper()
                    .writeValue(
                            dir(1).resolve("topology.json").toFile(),
                            node.bootstrapImage().withNodes(Map.of(before.name(), before)));
        }
        for (Path dir : config.dataDirs()) {
            Files.delete(dir.resolve(DirRoster.FILE));
        }
        pullTheFirstAndSwapTheOthers();

        try (NodeIdentity node = NodeIdentity.open(config)) {
            assertThat(node.asStorageNode()).isEqualTo(before);
            node.update(node.disks().at(dir(1)).orElseThrow()).join();
            assertThat(dir(1).resolve(DirRoster.FILE)).exists();
        }
    }

    @Test
    void aNodeJoinsNoClusterBelowLevelSix() throws IOException {
        try (NodeIdentity node = NodeIdentity.open(config)) {
            assertThatThrownBy(() -> node.initialise(request(5)))
                    .hasMessageContaining("below level 6");
            assertThat(node.clusterId()).isEmpty();
        }
    }

    @Test
    void anInitThatWasCutOffGoesOn() throws IOException {
        StorageNode before = initialised();
        Files.move(dir(2), folder.resolve("never-written"));

        assertThat(initialised()).isEqualTo(before);
    }

    @Test
    void damagedDirsAreLeftOutUnlessAllAre() throws IOException {
        StorageNode before = initialised();
        Files.writeString(dir(0).resolve("mirach-dir.json"), "");
        Files.writeString(dir(1).resolve("mirach-dir.json"), "{bad");
        try (NodeIdentity node = NodeIdentity.open(config)) {
            assertThat(node.dirs()).map(NodeDir::path).containsExactly(dir(2));
            assertThat(node.asStorageNode()).isEqualTo(before);
        }

        Files.writeString(dir(2).resolve("mirach-dir.json"), "{bad");
        assertThatThrownBy(() -> NodeIdentity.open(config)).hasMessageContaining("is damaged");
    }

    @Test
    void twoCopiesOfOneDiskAreRefused() throws IOException {
        initialised();
        Files.write(
                dir(1).resolve("mirach-dir.json"),
                Files.readAllBytes(dir(0).resolve("mirach-dir.json")));

        assertThatThrownBy(() -> NodeIdentity.open(config))
                .hasMessageContaining("copies of one disk");
    }

    @Test
    void aNodeWithEmptyFoldersNoticesADiskThatIsMountedLater() throws IOException {
        initialised();
        for (int i = 0; i < 3; i++) {
            Files.move(dir(i), folder.resolve("disk-" + i));
        }
        try (NodeIdentity node = NodeIdentity.open(config)) {
            assertThat(node.hasNewDisks()).isFalse();
            Files.move(dir(1), folder.resolve("covered"));
            Files.move(folder.resolve("disk-1"), dir(1));
            await().until(node::hasNewDisks);
        }
    }

    @Test
    void addedAndRemovedDirsAreRememberedOverRestarts() throws IOException {
        Path stateDir = Files.createDirectory(folder.resolve("state"));
        config =
                NodeDraft.edited(
                        config,
                        draft ->
                                draft.security =
                                        new SecurityConfig(
                                                Optional.of(stateDir),
                                                Optional.empty(),
                                                Optional.empty(),
                                                false));
        List<DataDir> listed = new ArrayList<>(initialised().dataDirs());
        Path added = Files.createDirectory(folder.resolve("added"));
        DataDir prepared;
        try (NodeIdentity node = NodeIdentity.open(config)) {
            prepared = new NewDirs(config, node, id -> false).prepare(added.toString());
            assertThat(node.asStorageNode().dataDirs()).isEqualTo(listed);
            assertThat(listed).map(DataDir::raftAddress).doesNotContain(prepared.raftAddress());
        }
        listed.remove(0);
        listed.add(prepared);
        try (NodeIdentity node = NodeIdentity.open(config)) {
            assertThat(new NewDirs(config, node, id -> false).prepare(added + "/"))
                    .isEqualTo(prepared);
            node.disks().change(roster -> roster.following(listed, 9, config.raftAddress().port()));
            node.update(node.disks().at(dir(2)).orElseThrow()).join();
        }

        try (NodeIdentity node = NodeIdentity.open(config)) {
            assertThat(node.asStorageNode().dataDirs()).isEqualTo(listed);
            assertThat(node.dirs()).map(NodeDir::path).contains(added);
            node.update(node.disks().at(added).orElseThrow()).join();
        }

        for (int i = 0; i < 3; i++) {
            Files.move(dir(i), folder.resolve("pulled-" + i));
        }
        try (NodeIdentity node = NodeIdentity.open(config)) {
            assertThat(node.asStorageNode().dataDirs()).isEqualTo(listed);
            assertThat(node.dirs()).map(NodeDir::path).containsExactly(added);
        }
    }

    @Test
    void onlyAnEmptyFolderOfItsOwnIsTaken() throws IOException {
        initialised();
        try (NodeIdentity node = NodeIdentity.open(config)) {
            NewDirs dirs = new NewDirs(config, node, id -> false);
            assertRefused(dirs, Path.of("relative"), "absolute path");
            assertRefused(dirs, folder.resolve("typo"), "has no folder");
            assertRefused(dirs, folder, "is not empty");
            assertRefused(dirs, Files.createDirectory(dir(0).resolve("inner")), "lies within");
            assertRefused(
                    dirs,
                    Files.createSymbolicLink(folder.resolve("link"), dir(0)),
                    "same data dir");
            assertThat(folder.resolve("lock")).doesNotExist();
            assertThat(node.disks().roster().prepared()).isEmpty();
        }
    }

    private static void assertRefused(NewDirs dirs, Path path, String why) {
        assertThatThrownBy(() -> dirs.prepare(path.toString()))
                .isInstanceOf(MirachException.class)
                .hasMessageContaining(why);
    }
}
