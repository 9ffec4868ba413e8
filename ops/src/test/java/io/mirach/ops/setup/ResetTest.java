package io.mirach.ops.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.admin.LossView;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ResetTest {
    private static final UUID CLUSTER = new UUID(1, 1);
    private static final String OWN_LINE = "/dev/root / ext4 defaults 0 1\n";

    @TempDir Path root;
    private FakeSystemd host;
    private Path disk;

    @BeforeEach
    void setUpAMember() throws IOException {
        host = new FakeSystemd(root);
        disk = host.dataDir("srv/mirach/disk-1", CLUSTER, "n1", new UUID(2, 1));
        Files.writeString(Path.of(disk + ".uuid"), "1\n");
        Files.writeString(host.file("/etc/fstab"), OWN_LINE + "UUID=1 " + disk + " ext4 nofail\n");
        write(
                "node",
                new NodeSetup(host.machine(), new NodeOptions())
                        .settings("n1", List.of(disk), "192.0.2.1"));
    }

    private void write(String kind, ObjectNode settings) throws IOException {
        Files.writeString(host.file("/etc/mirach/" + kind + ".yaml"), ManagedConfig.text(settings));
        host.join(kind, CLUSTER);
    }

    private String reset(boolean force, Reset.Kind... kinds) throws Exception {
        return new Reset(host.machine(), EnumSet.copyOf(List.of(kinds)), false).run(force, true);
    }

    private Departure departure(Supplier<LossView> answer) {
        return departure(answer, () -> false);
    }

    private Departure departure(Supplier<LossView> answer, BooleanSupplier up) {
        Departure.Cluster cluster =
                new Departure.Cluster() {
                    @Override
                    public LossView loss() {
                        return answer.get();
                    }

                    @Override
                    public boolean countsItAsUp() {
                        return up.getAsBoolean();
                    }
                };
        return new Departure("n1", List.of(disk), Optional.of(cluster));
    }

    private Departure refused(ErrorCode code) {
        return departure(
                () -> {
                    throw new MirachException(code, "the cluster's words");
                });
    }

    @Test
    void aMemberIsNotResetWithoutAnAnswerOrTheTypedId() {
        assertThatThrownBy(() -> reset(false, Reset.Kind.NODE)).hasMessageContaining("cannot tell");
        host.typed = "reset\n";
        assertThatThrownBy(() -> reset(true, Reset.Kind.NODE))
                .hasMessageContaining("not confirmed");

        assertThat(host.changes).isEmpty();
        assertThat(host.file("/var/lib/mirach/node/key.pem")).exists();
    }

    @Test
    void anEmptyDirectoryMayBeAMembersDiskThatIsNotMounted() throws IOException {
        Path byHand = Files.createDirectory(host.file("/encrypted"));
        Files.delete(disk.resolve("mirach-dir.json"));
        Files.writeString(host.file("/etc/fstab"), OWN_LINE);
        Files.writeString(
                host.file("/etc/mirach/node.yaml"),
                ManagedConfig.text(
                        new NodeSetup(host.machine(), new NodeOptions())
                                .settings("n1", List.of(byHand), "192.0.2.1")));

        assertThatThrownBy(() -> reset(false, Reset.Kind.NODE)).hasMessageContaining("cannot tell");
    }

    @Test
    void aMemberMustBeOkToStop() {
        departure(() -> new LossView("n1", true, 0, List.of())).requireSpare();
        refused(ErrorCode.UNAUTHENTICATED).requireSpare();
        assertThatThrownBy(departure(() -> new LossView("n1", false, 0, List.of()))::requireSpare)
                .hasMessageContaining("no quorum");
        assertThatThrownBy(refused(ErrorCode.NOT_READY)::requireSpare)
                .hasMessageContaining("cannot tell");
    }

    @Test
    void aNodeThatStoppedJustBeforeThisOneCounts() {
        AtomicInteger looks = new AtomicInteger();
        Departure second =
                departure(
                        () -> new LossView("n1", looks.get() < 2, 0, List.of()),
                        () -> looks.incrementAndGet() < 2);

        second.requireSpare();
        assertThatThrownBy(() -> second.requireSpareOnceDown(host.machine().progress()))
                .hasMessageContaining("no quorum");
    }

    @Test
    void onlyARemovedNodeIsWiped() throws IOException {
        refused(ErrorCode.UNAUTHENTICATED).requireRemoved();
        assertThatThrownBy(departure(() -> new LossView("n1", true, 0, List.of()))::requireRemoved)
                .hasMessageContaining("still a member");
        assertThatThrownBy(refused(ErrorCode.UNREACHABLE)::requireRemoved)
                .hasMessageContaining("cannot tell");

        Files.createDirectories(disk.resolve("raft/" + new UUID(3, 1)));
        assertThatThrownBy(refused(ErrorCode.UNAUTHENTICATED)::requireRemoved)
                .hasMessageContaining("still has replicas");
    }

    @Test
    void dataAndKeysStayAndAllThatWasGeneratedGoes() throws Exception {
        Path key =
                Files.writeString(
                        Files.createDirectory(host.file("/etc/mirach/keys")).resolve("a.key"), "");
        Path luks = Files.createFile(host.file("/etc/mirach-disks.key"));
        Path credentials = Files.createFile(host.file("/etc/mirach/login"));
        Path dropIns =
                Files.createDirectories(host.file("/etc/systemd/system/mirach-backup.service.d"));
        Files.createFile(dropIns.resolve("nas-0123abcd.conf"));
        Files.createFile(dropIns.resolve("override.conf"));
        ObjectNode worker =
                WorkerSetup.generated(
                        new Service(host.machine(), "backup"), List.of("192.0.2.1:7480"));
        worker.withObject("/backups/stores/s").put("credentials-file", credentials.toString());
        write("backup", worker);
        Path edited = Files.writeString(host.file("/etc/mirach/gateway.yaml"), "name: mine\n");
        host.typed = CLUSTER + "\n";

        reset(true, Reset.Kind.values());

        assertThat(host.changes)
                .startsWith(
                        "disable --now mirach-backup",
                        "disable --now mirach-gateway",
                        "disable --now mirach-node");
        assertThat(host.file("/var/lib/mirach")).isEmptyDirectory();
        assertThat(host.file("/etc/fstab")).hasContent(OWN_LINE);
        assertThat(host.file("/etc/mirach").toFile().list()).containsOnly("keys", "gateway.yaml");
        assertThat(dropIns.toFile().list()).containsOnly("override.conf");
        assertThat(List.of(key, luks, edited, disk.resolve("mirach-dir.json")))
                .allMatch(Files::exists);
        assertThat(reset(false, Reset.Kind.NODE)).contains("nothing to reset");
    }

    @Test
    void dataBelowAStateDirectoryIsNeverDeleted() throws IOException {
        host.typed = CLUSTER + "\n";
        Path inside = host.dataDir("var/lib/mirach/node/disk", CLUSTER, "n1", new UUID(2, 2));
        assertThatThrownBy(() -> reset(true, Reset.Kind.NODE))
                .hasMessageContaining("a data directory in");

        write(
                "node",
                new NodeSetup(host.machine(), new NodeOptions())
                        .settings("n1", List.of(inside), "192.0.2.1"));
        assertThatThrownBy(() -> reset(true, Reset.Kind.NODE)).hasMessageContaining("a path below");
    }

    @Test
    void aGatewayIsResetOnlyWithoutClients() throws Exception {
        Path socket = root.resolve("nbd.sock");
        ObjectNode gateway =
                GatewaySetup.settings(
                        "hv", List.of("192.0.2.1:7480"), new Service(host.machine(), "gateway"));
        write("gateway", gateway.put("listen", "unix://" + socket));
        Files.createSymbolicLink(root.resolve("proc"), Path.of("/proc"));
        host.mainPid = ProcessHandle.current().pid();
        try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            server.bind(UnixDomainSocketAddress.of(socket));
            try (SocketChannel guest = SocketChannel.open(server.getLocalAddress());
                    SocketChannel served = server.accept()) {
                assertThatThrownBy(() -> reset(false, Reset.Kind.GATEWAY))
                        .hasMessageEndingWith("connections: 1");
            }
            assertThat(reset(false, Reset.Kind.GATEWAY)).isEqualTo("reset mirach-gateway");
        }
        assertThat(host.file("/etc/mirach/node.yaml")).exists();
    }
}
