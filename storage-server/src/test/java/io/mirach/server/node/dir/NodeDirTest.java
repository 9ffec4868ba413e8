package io.mirach.server.node.dir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.ClusterLevel;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeDirTest {
    static final DirIdentity IDENTITY =
            new DirIdentity(
                    1,
                    new UUID(1, 1),
                    new UUID(1, 2),
                    "node-1",
                    new UUID(1, 3),
                    List.of(),
                    Optional.empty());

    @TempDir Path folder;

    private void assertRefused(String node, ErrorCode code, String named) {
        assertThatThrownBy(() -> NodeDir.open(folder, node).close())
                .isInstanceOfSatisfying(
                        MirachException.class, e -> assertThat(e.code()).isEqualTo(code))
                .hasMessageContaining(named);
    }

    @Test
    void identitySurvives() {
        try (NodeDir dir = NodeDir.open(folder, "node-1")) {
            assertThat(dir.identity()).isEmpty();
            dir.initialise(IDENTITY);
        }
        try (NodeDir dir = NodeDir.open(folder, "node-1")) {
            assertThat(dir.identity()).contains(IDENTITY);
        }
    }

    @Test
    void onlyARaiseAddsToWhatTheFirstReleaseWrote() throws IOException {
        Path file = folder.resolve("mirach-dir.json");
        try (NodeDir dir = NodeDir.open(folder, "node-1")) {
            dir.initialise(IDENTITY.raised(0, "0.2"));
            assertThat(Files.readString(file))
                    .startsWith("{\"format\":1,")
                    .endsWith("\"metaMembers\":[]}");
            dir.initialise(IDENTITY.raised(1, "0.2"));
            assertThat(Files.readString(file)).startsWith("{\"format\":2,");
        }
        try (NodeDir dir = NodeDir.open(folder, "node-1")) {
            assertThat(dir.identity().orElseThrow().level()).isEqualTo(1);
        }
    }

    @Test
    void aDirOfAHigherLevelNamesTheReleaseThatItNeeds() {
        try (NodeDir dir = NodeDir.open(folder, "node-1")) {
            dir.initialise(IDENTITY.raised(ClusterLevel.NEWEST + 1, "9.4"));
        }
        assertThatThrownBy(() -> NodeDir.open(folder, "node-1"))
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> {
                            assertThat(e.code()).isEqualTo(ErrorCode.UNSUPPORTED_VERSION);
                            assertThat(e.remedy()).contains("Mirach 9.4 or newer");
                        });
    }

    @Test
    void aDirIsOpenOnce() {
        try (NodeDir dir = NodeDir.open(folder, "node-1")) {
            assertThat(dir.path()).isEqualTo(folder);
            assertRefused("node-1", ErrorCode.CONFLICT, "in use");
        }
    }

    /** Mounts cannot be made in a test: another folder takes the path's place. */
    @Test
    void aLinkToAFolderIsADir() throws IOException {
        Path link = folder.resolve("link");
        Files.createSymbolicLink(link, Files.createDirectory(folder.resolve("disk")));
        try (NodeDir dir = NodeDir.open(link, "node-1")) {
            assertThat(dir.identity()).isEmpty();
        }
    }

    @Test
    void aDirOfAnotherNodeIsRefused() {
        try (NodeDir dir = NodeDir.open(folder, "node-1")) {
            dir.initialise(IDENTITY);
        }
        assertRefused("node-2", ErrorCode.CONFLICT, "node-1");
    }

    @Test
    void dataWithoutIdentityIsNotTakenForANewDir() throws IOException {
        Files.createDirectories(folder.resolve("store"));
        Files.writeString(folder.resolve("store/CURRENT"), "x");
        assertRefused("node-1", ErrorCode.CONFLICT, "holds data");
    }

    @Test
    void aDamagedOrNewerIdentityIsRefused() throws IOException {
        Files.writeString(folder.resolve("mirach-dir.json"), "{\"format\":");
        assertRefused("node-1", ErrorCode.INVALID_CONFIG, "damaged");
        Files.writeString(folder.resolve("mirach-dir.json"), "{\"format\":2}");
        assertRefused("node-1", ErrorCode.UNSUPPORTED_VERSION, "format 2");
    }

    @Test
    void aFolderThatIsMadeIsThisUsersAlone() throws Exception {
        try (NodeDir dir = NodeDir.open(folder.resolve("new"), "node-1")) {
            assertThat(Files.getPosixFilePermissions(dir.path()))
                    .isEqualTo(PosixFilePermissions.fromString("rwx------"));
        }
    }

    @Test
    void aMountedDiskIsClosedToOtherUsers() throws IOException {
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.createDirectory(folder.resolve("lost+found"));
        NodeDir.open(folder, "node-1").close();
        assertThat(modeOf(folder)).isEqualTo("rwx------");
    }

    @Test
    void inASharedFolderOnlyTheNodesPartsAreClosed() throws IOException {
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.createDirectory(folder.resolve("www"));
        NodeDir.open(folder, "node-1").close();
        assertThat(modeOf(folder)).isEqualTo("rwxr-xr-x");
        assertThat(modeOf(folder.resolve("raft"))).isEqualTo("rwx------");
        assertThat(modeOf(folder.resolve("store"))).isEqualTo("rwx------");
    }

    private static String modeOf(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }
}
