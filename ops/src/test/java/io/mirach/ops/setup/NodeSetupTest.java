package io.mirach.ops.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.config.NodeConfigFile;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NodeSetupTest {
    @TempDir Path root;
    private FakeSystemd host;
    private Service service;
    private NodeSetup setup;
    private final NodeOptions options = new NodeOptions();

    @BeforeEach
    void install() throws IOException {
        host = new FakeSystemd(root);
        service = new Service(host.machine(), "node");
        setup = new NodeSetup(host.machine(), options);
        options.address = Optional.of("127.0.0.1");
    }

    private String generated() throws IOException {
        return ManagedConfig.text(setup.settings("n1", List.of(root.resolve("one")), "127.0.0.1"));
    }

    @Test
    void onlyAnUnusedFileThatNobodyHasEditedMayBeWritten() throws IOException {
        ManagedConfig config =
                new ManagedConfig(
                        root.resolve("node.yaml"),
                        Files.writeString(root.resolve("example"), "name: node-1\n"));
        assertThat(config.isKept(true)).isFalse();
        for (String text : List.of("name: node-1\n", generated())) {
            Files.writeString(config.file(), text);
            assertThat(config.isKept(false)).isFalse();
            assertThat(config.isKept(true)).isTrue();
            for (String edited :
                    List.of(
                            text + "# mine\n",
                            "# mine\n" + text,
                            text.replaceFirst("\n", " \n"),
                            "")) {
                Files.writeString(config.file(), edited);
                assertThat(config.isKept(false)).isTrue();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"name", "address", "zone", "rack", "data-dirs"})
    void anOptionThatContradictsAnEditedFileChangesNothing(String what) throws IOException {
        String edited = generated() + "trash-keep: 1d\n";
        Files.writeString(service.config().file(), edited);
        Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwxr-xr-x"));
        switch (what) {
            case "name" -> options.name = Optional.of("n2");
            case "address" -> options.address = Optional.of("127.0.0.2");
            case "zone" -> options.zone = Optional.of("b");
            case "rack" -> options.rack = Optional.of("b");
            default -> options.disks = List.of(root.resolve("two"));
        }
        assertThatThrownBy(() -> setup.start(Optional.empty()))
                .hasMessageContainingAll("was edited", what);
        assertThat(service.config().file()).hasContent(edited);
        assertThat(root.resolve("two")).doesNotExist();
        assertThat(host.changes).isEmpty();
    }

    @Test
    void aBadNameIsRefusedBeforeADiskIsPrepared() {
        options.name = Optional.of("n1\nzone: b");
        options.disks = List.of(root.resolve("one"));
        assertThatThrownBy(() -> setup.start(Optional.empty()))
                .hasMessageStartingWith("name: not a node name");
        assertThat(root.resolve("one")).doesNotExist();
        assertThat(service.config().file()).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"null", "no", "010", "1e3"})
    void valuesStayText(String name) throws IOException {
        options.address = Optional.of("[fd00::1]");
        List<Path> dirs =
                List.of(
                        Path.of("/srv/a: b #c, 'd' [e]"),
                        Path.of("/srv/" + "long ".repeat(40) + "x"));
        NodeConfig read =
                ManagedConfig.parse(
                        setup.settings(name, dirs, options.host().orElseThrow()),
                        NodeConfigFile::read);
        assertThat(read.name()).isEqualTo(name);
        assertThat(read.dataDirs()).isEqualTo(dirs);
        assertThat(read.httpAddress()).hasToString("[fd00::1]:7480");
        setup.requireMatching(read, dirs);
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.1.1", "localhost", "::1"})
    void anAddressThatNobodyElseReachesIsRefused(String address) {
        options.address = Optional.of(address);
        options.name = Optional.of("n1");
        options.disks = List.of(root.resolve("one"));
        assertThatThrownBy(() -> setup.start(Optional.empty()))
                .hasMessageStartingWith("other machines cannot reach");
        assertThat(root.resolve("one")).doesNotExist();
    }

    @Test
    void anAddressIsNotGuessed() throws IOException {
        List<InetAddress> own = new ArrayList<>();
        for (String address : List.of("127.0.0.1", "fe80::1", "fd00::1", "10.0.0.1", "192.0.2.1")) {
            own.add(InetAddress.getByName(address));
        }
        assertThatThrownBy(() -> OwnAddress.only(own.subList(0, 2)))
                .hasMessageContaining("no network address");
        assertThat(OwnAddress.only(own.subList(0, 3))).isEqualTo("fd00::1");
        assertThat(OwnAddress.only(own.subList(0, 4))).isEqualTo("10.0.0.1");
        assertThatThrownBy(() -> OwnAddress.only(own)).hasMessageEndingWith("10.0.0.1, 192.0.2.1");
    }

    @Test
    void aRunningServiceIsStoppedOnlyForANewConfiguration() throws Exception {
        host.mainPid = ProcessHandle.current().pid();
        Path file = Files.writeString(service.config().file(), "old");
        service.write(file, "old");
        service.start();
        assertThat(host.changes).containsExactly("enable mirach-node");
        service.write(file, "new");
        assertThat(host.changes).endsWith("stop mirach-node");
    }

    @Test
    void aServiceThatHasExitedIsReportedWithItsLog() {
        assertThatThrownBy(() -> service.await(() -> Optional.of("its start")))
                .hasMessage("mirach-node has exited");
        assertThat(host.told.toString()).contains("last words");
    }
}
