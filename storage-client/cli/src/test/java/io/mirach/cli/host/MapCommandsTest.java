package io.mirach.cli.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.admin.FakeAdminServer;
import io.mirach.admin.GatewayView;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.VolumeView;
import io.mirach.cli.CliRun;
import io.mirach.config.HostName;
import io.mirach.model.Attachment;
import io.mirach.model.VolumeLabels;
import io.mirach.protocol.Json;
import java.io.IOException;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class MapCommandsTest extends CliOnFakeHost {
    private static final String LINK = "/dev/disk/by-id/nvme-uuid." + NAMESPACE;
    private static final String KEPT = "/etc/mirach/disks/" + NAMESPACE + ".conf";
    private static final String VOLUME = "GET /v1/volumes/db";
    private static final String ORDER = "POST /v1/volumes/db/hosts?wait=60s&revision=5.2";
    private static final String WITHDRAW = "DELETE /v1/volumes/db/hosts/" + HOST + "?revision=5.2";
    private static final GatewayView NEAR =
            gateway(
                    "near",
                    HostName.find().orElseThrow(),
                    "nvme+plain://127.0.0.1:4419",
                    "nvme://127.0.0.1:4420");
    private static final GatewayView FAR =
            gateway("far", "far.host", "nvme://127.0.0.1:4420", "nvme+plain://127.0.0.1:4421");

    private static HostOrderView order(String subsystem, boolean connected, String... gateways) {
        return new HostOrderView(
                "db",
                HOST,
                Attachment.Mode.READ_WRITE,
                subsystem,
                NAMESPACE,
                List.of(gateways).contains("far") ? List.of("127.0.0.1") : List.of(),
                Stream.of(gateways)
                        .map(
                                name ->
                                        new HostOrderView.PathView(
                                                name,
                                                "",
                                                List.of(),
                                                false,
                                                Optional.empty(),
                                                connected))
                        .toList(),
                false);
    }

    private static VolumeView volume(HostOrderView... orders) {
        return volume(5, "db", VolumeLabels.NONE, orders);
    }

    private FakeAdminServer cluster(GatewayView... gateways) throws IOException {
        return clusterWith(gateways).on(WITHDRAW, "");
    }

    private void free(String nextSubsystem) throws IOException {
        cluster(FAR, NEAR).on(VOLUME, volume()).on(ORDER, order(nextSubsystem, false));
    }

    private void ordered(String... gateways) throws IOException {
        HostOrderView order = order("nqn.a", true, gateways);
        cluster(FAR, NEAR).on(VOLUME, volume(order)).on(ORDER, order);
    }

    private void mapped(String... options) throws IOException {
        free("nqn.a");
        CliRun run =
                run(
                        Stream.concat(Stream.of("map", "db"), Stream.of(options))
                                .toArray(String[]::new));
        assertThat(run.out()).as(run.err()).isEqualTo(LINK + "\n");
    }

    private JsonNode sent() {
        return server.received().stream()
                .filter(each -> each.call().equals(ORDER))
                .findFirst()
                .orElseThrow()
                .body()
                .orElseThrow();
    }

    private void mount() {
        machine.put("/proc/1/mountinfo", "9 1 259:3 / /srv rw - ext4 /dev/nvme7n1 rw");
    }

    private static void assertFails(CliRun run, int exitCode, String... words) {
        assertThat(run.err()).contains(words).contains("remedy: ");
        assertThat(run.exitCode()).isEqualTo(exitCode);
    }

    @Test
    void theGatewayOfThisHostIsTakenOnLoopback() throws IOException {
        mapped();
        assertThat(sent().get("gateways")).hasToString("[\"near\"]");
        assertThat(sent().get("addresses")).isEmpty();
        assertThat(machine.connected)
                .containsExactly(
                        "nqn=nqn.a,traddr=127.0.0.1,trsvcid=4420,transport=tcp,hostnqn=%s,hostid=%s,ctrl_loss_tmo=-1,reconnect_delay=1"
                                .formatted(HOST, new UUID(0, 7)));
        assertThat(machine.commands)
                .containsExactly(
                        "modprobe nvme-tcp", "systemctl start --no-block mirach-disks.service");
        assertThat(machine.file(KEPT)).doesNotExist();
    }

    @Test
    void theOnlyGatewayElsewhereNeedsConsentAndIsToldThisHostsAddress() throws IOException {
        cluster(FAR, gateway("nbd", NEAR.host()))
                .on(VOLUME, volume())
                .on(ORDER, order("nqn.a", false));
        machine.remove("/run/udev");
        assertFails(run("map", "db"), 2, "gateway far", "would not be encrypted", "--unencrypted");
        assertFails(run("map", "db", "--dry-run"), 2, "--unencrypted");
        assertFails(run("map", "db", "--unencrypted"), 2, "no secret", "--no-authentication");
        assertThat(server.calls()).doesNotContain(ORDER);

        assertThat(run("map", "db", "--shared", "--unencrypted", "--no-authentication").out())
                .isEqualTo("/dev/nvme7n1\n");
        assertThat(sent().get("addresses")).hasToString("[\"127.0.0.1\"]");
        assertThat(sent().get("mode").asText()).isEqualTo("SHARED");
        assertThat(machine.connected).singleElement().asString().contains("trsvcid=4421");
    }

    @Test
    void eachListedNetworkGetsOnePath() throws IOException {
        String second =
                NetworkInterface.networkInterfaces()
                        .flatMap(NetworkInterface::inetAddresses)
                        .filter(ip -> !ip.isLinkLocalAddress())
                        .map(ip -> ip.getHostAddress().replaceFirst("%.*", ""))
                        .filter(ip -> !ip.startsWith("127."))
                        .sorted()
                        .findFirst()
                        .orElse("");
        assumeFalse(second.isEmpty(), "this machine has only one address");
        String[] uris = {
            "nvme+plain://127.0.0.1:1",
            "nvme+plain://127.0.0.1:2",
            "nvme+plain://" + (second.contains(":") ? "[" + second + "]" : second) + ":3"
        };
        ObjectNode order = Json.mapper().valueToTree(order("nqn.a", false, "far"));
        order.withObject("/paths/0").set("nvmeUris", Json.mapper().valueToTree(uris));
        order.putArray("addresses").add("127.0.0.1").add(second);
        cluster(gateway("far", "far.host", uris)).on(VOLUME, volume()).on(ORDER, order);

        run(
                "map",
                "db",
                "--persistent",
                "--unencrypted",
                "--no-authentication",
                "--address",
                "127.0.0.1",
                "--address",
                second);

        assertThat(machine.all("address")).hasSize(2);
        assertThat(machine.file(KEPT)).content().contains("trsvcid=1,", "trsvcid=3,");
    }

    @Test
    void aDeadGatewayIsToldAndARepetitionAddsItsPath() throws IOException {
        machine.deadPorts.add("4420");
        free("nqn.a");
        CliRun first =
                run(
                        "map",
                        "db",
                        "-g",
                        "near",
                        "-g",
                        "far",
                        "--persistent",
                        "--unencrypted",
                        "--no-authentication");
        assertThat(first.out()).isEqualTo(LINK + "\n");
        assertThat(first.err()).contains("warning: no path by gateway near", "Connection refused");
        assertThat(machine.commands).contains("systemctl enable mirach-disks.service");
        assertThat(machine.file(KEPT)).content().contains("trsvcid=4420", "trsvcid=4421");

        machine.deadPorts.clear();
        ordered("near", "far");
        mount();
        JsonNode again = Json.mapper().readTree(run("map", "db", "-o", "json").out());
        assertThat(again.get("device").asText()).isEqualTo(LINK);
        assertThat(again.get("persistent").asBoolean()).isTrue();
        assertThat(sent().get("gateways")).hasToString("[\"near\",\"far\"]");
        assertThat(machine.connected).hasSize(2);
    }

    @Test
    void aMountedDiskMovesToAnotherGatewayInTwoSteps() throws IOException {
        mapped("--persistent");
        mount();
        ordered("near");
        assertFails(run("map", "db", "-g", "far", "--unencrypted"), 4, "would lose all its paths");
        assertThat(server.calls()).doesNotContain(ORDER);
        assertThat(
                        run(
                                        "map",
                                        "db",
                                        "-g",
                                        "near",
                                        "-g",
                                        "far",
                                        "--unencrypted",
                                        "--no-authentication")
                                .exitCode())
                .isZero();
        ordered("near", "far");
        assertThat(run("map", "db", "-g", "far").out()).isEqualTo(LINK + "\n");
        assertThat(machine.all("address")).singleElement().asString().contains("4421");
        assertThat(machine.file(KEPT)).content().contains("4421").doesNotContain("4420");
    }

    @Test
    void theDiskOfAnOlderOrderMakesWayUnlessItIsInUse() throws IOException {
        mapped();
        mount();
        free("nqn.b");
        assertFails(run("map", "db", "--force"), 4, "former disk", "mounted at /srv");
        assertThat(server.calls()).doesNotContain(ORDER);
        assertThat(machine.all("subsysnqn")).containsExactly("nqn.a");

        machine.remove("/proc/1");
        assertThat(run("map", "db").out()).isEqualTo(LINK + "\n");
        assertThat(machine.all("subsysnqn")).containsExactly("nqn.b");
    }

    @Test
    void aForcedChangeOfModeDoesNotFenceAMountedDisk() throws IOException {
        mapped();
        mount();
        ordered("near");
        assertFails(run("map", "db", "--read-only", "--force"), 4, "mounted at /srv");
        assertThat(server.calls()).doesNotContain(ORDER);
    }

    @Test
    void aFailedFirstMapLeavesNothing() throws IOException {
        machine.deadPorts.add("4420");
        free("nqn.a");
        assertFails(run("map", "db", "--persistent"), 3, "Connection refused");
        assertThat(server.calls()).endsWith(WITHDRAW);

        machine.deadPorts.clear();
        machine.showsDisk = false;
        free("nqn.a");
        assertFails(run("map", "db", "--persistent"), 3, "no disk within 60s");
        assertThat(server.calls()).endsWith(WITHDRAW);
        assertThat(machine.all("subsysnqn")).isEmpty();
        assertThat(machine.file(KEPT)).doesNotExist();

        // The order is not there yet, and may still come.
        cluster(NEAR).on(VOLUME, volume()).refuse(ORDER, "TIMEOUT", "no gateway", "it stands");
        assertFails(run("map", "db"), 3, "nothing is mapped");
        assertThat(server.calls()).endsWith(WITHDRAW);
    }

    @Test
    void anOrderIsGivenAgainIfAnotherChangeCameFirst() throws IOException {
        cluster(NEAR)
                .on(VOLUME, volume())
                .refuse(ORDER, "STALE_REVISION", "another revision", "look")
                .on(ORDER, order("nqn.a", false));
        assertThat(run("map", "db").exitCode()).isZero();
        assertThat(server.calls()).containsSequence(VOLUME, ORDER, VOLUME, ORDER);
    }

    @Test
    void aForcedOrderIsNotGivenAgainOverAnotherUser() throws IOException {
        cluster(NEAR)
                .on(VOLUME, volume())
                .refuse(ORDER, "STALE_REVISION", "another revision", "look");
        assertFails(run("map", "db", "--force"), 4, "STALE_REVISION");
        assertThat(server.calls()).containsOnlyOnce(ORDER);
    }

    @Test
    void aFailedRepetitionLeavesDiskAndOrder() throws IOException {
        mapped();
        machine.put("/sys/class/nvme/nvme0/state", "connecting");
        ordered("near");
        assertFails(run("map", "db"), 3, "trying to reconnect");
        assertThat(server.calls()).doesNotContain(WITHDRAW);
        assertThat(machine.all("subsysnqn")).containsExactly("nqn.a");
    }

    @Test
    void aCopyOfAnotherMachineLeavesItsOrderAlone() throws IOException {
        ordered("near");
        assertFails(run("map", "db"), 4, "another machine");
        assertFails(run("unmap", "db"), 4, "another machine");
        assertThat(server.calls()).doesNotContain(ORDER, WITHDRAW);
    }

    @Test
    void whatTheHostLacksIsToldBeforeAnyOrder() throws IOException {
        free("nqn.a");
        assertFails(run("map", "db", "--address", "a.example"), 2, "not an IP address");
        assertFails(run("map", "db", "-g", "a", "-g", "a"), 2, "two different ones");
        assertFails(run("map", "db", "--shared", "--read-only"), 2, "exclude each other");
        machine.hasModule = false;
        assertFails(run("map", "db"), 2, "no NVMe/TCP client", "nvme-tcp not found");
        machine.hasModule = true;
        machine.put("/sys/module/nvme_core/parameters/multipath", "N");
        assertFails(run("map", "db", "-g", "near", "-g", "far", "--unencrypted"), 2, "multipath");
        machine.remove("/run/systemd");
        assertFails(run("map", "db", "--persistent"), 2, "mirach-disks.service");
        machine.put("/proc/self/status", "Uid:\t1000\t1000\t1000\t1000");
        assertFails(run("map", "db"), 4, "only root");
        assertFails(run("unmap", "db"), 4, "only root");
        assertThat(run("map", "db", "--dry-run").out())
                .contains("would map volume db by gateway near");
        assertThat(server.calls()).doesNotContain(ORDER, WITHDRAW);
    }

    @Test
    void whatTheClusterLacksIsTold() throws IOException {
        cluster(FAR, gateway("local", "other.host", "nvme://127.0.0.1:4420")).on(VOLUME, volume());
        assertFails(run("map", "db"), 2, "2 gateways", "--gateway");
        assertFails(run("map", "db", "-g", "local"), 4, "nvme+plain://");
        assertFails(run("map", "db", "-g", "none"), 5, "no gateway 'none'");
        cluster(gateway("nbd", "h"))
                .on(VOLUME, volume())
                .refuse("GET /v1/status", "FORBIDDEN", "no", "");
        assertFails(run("map", "db"), 5, "no gateway serves NVMe/TCP");
    }

    @Test
    void unmapRefusesAMountedDiskAndThenRemovesAll() throws IOException {
        mapped("-g", "near", "-g", "far", "--persistent", "--unencrypted", "--no-authentication");
        mount();
        ordered("near", "far");
        assertFails(run("unmap", "db"), 4, "/dev/nvme7n1", "mounted at /srv");
        assertThat(server.calls()).doesNotContain(WITHDRAW);
        assertThat(machine.all("subsysnqn")).hasSize(2);
        assertThat(machine.file(KEPT)).exists();

        machine.remove("/proc/1");
        assertThat(run("unmap", "db").out()).isEqualTo("volume db is unmapped\n");
        assertThat(server.calls()).endsWith(WITHDRAW);
        assertThat(machine.all("subsysnqn")).isEmpty();
        assertThat(machine.file(KEPT)).doesNotExist();

        free("nqn.b");
        assertThat(run("unmap", "db"))
                .isEqualTo(new CliRun(0, "volume db is not mapped here\n", ""));
        assertThat(server.calls()).as("an order may be on its way").endsWith(WITHDRAW);
    }

    @Test
    void theDiskOfADeletedVolumeIsUnmappedByItsName() throws IOException {
        mapped("--persistent");
        cluster().refuse(VOLUME, "NO_SUCH_VOLUME", "none", "").on("GET /v1/hosts", List.of());
        assertThat(run("unmap", "db").out()).isEqualTo("volume db is unmapped\n");
        assertThat(machine.all("subsysnqn")).isEmpty();
        assertFails(run("unmap", "db"), 5, "NO_SUCH_VOLUME");
    }

    @Test
    void theDiskOfADeletedVolumeIsUnmappedAlsoIfItsNameHasASuccessor() throws IOException {
        mapped("--persistent");
        JsonNode successor = Json.mapper().<ObjectNode>valueToTree(volume()).put("id", 6);
        cluster().on(VOLUME, successor).on("GET /v1/hosts", List.of());
        String said = run("unmap", "db").out();
        assertThat(machine.all("subsysnqn")).as(said).isEmpty();
    }

    private void giveKernelAuthentication() {
        machine.put("/sys/bus/workqueue/devices/nvme-auth-wq/uevent", "");
        machine.put("/sys/class/nvme-fabrics/ctl/uevent", "");
    }

    @Test
    void secretsReachTheOrderTheKernelAndTheNextBootOnly() throws IOException {
        giveKernelAuthentication();
        mapped("--persistent");
        String options =
                ",dhchap_secret=%s,dhchap_ctrl_secret=%s"
                        .formatted(
                                sent().get("secret").asText(),
                                sent().get("controllerSecret").asText());
        assertThat(machine.file(KEPT)).content().contains(options);
        assertThat(Files.getPosixFilePermissions(machine.file("/sys/class/nvme-fabrics/ctl")))
                .isEqualTo(PosixFilePermissions.fromString("rwx------"));

        HostOrderView order =
                new HostOrderView(
                        "db",
                        HOST,
                        Attachment.Mode.READ_WRITE,
                        "nqn.a",
                        NAMESPACE,
                        List.of(),
                        List.of(),
                        true);
        cluster(FAR, NEAR).on(VOLUME, volume(order)).on(ORDER, order);
        CliRun again = run("map", "db", "-g", "near", "-g", "far", "--unencrypted", "-o", "json");
        assertThat(again.out() + again.err())
                .contains("\"authenticated\" : true")
                .doesNotContain("DHHC");
        assertThat(machine.connected).hasSize(2).allMatch(line -> line.endsWith(options));
        assertThat(sent().has("secret")).as("for the new gateway").isTrue();
        assertThat(run("map", "db", "--curl").out()).contains("curl").doesNotContain("DHHC");
        assertFails(
                run("map", "db", "--shared", "--force", "--no-authentication"),
                4,
                "requires authentication");
    }

    @Test
    void aConnectedDiskReturnsItsSecretsToAClusterThatMayHaveLostThem() throws IOException {
        giveKernelAuthentication();
        mapped();
        String secret = sent().get("secret").asText();
        HostOrderView order = order("nqn.a", false, "near");
        HostOrderView authenticated =
                new HostOrderView(
                        "db",
                        HOST,
                        order.mode(),
                        "nqn.a",
                        NAMESPACE,
                        List.of(),
                        order.paths(),
                        true);
        cluster(NEAR).on(VOLUME, volume(authenticated)).on(ORDER, authenticated);

        assertThat(run("map", "db").exitCode()).isZero();

        assertThat(sent().path("secret").asText()).isEqualTo(secret);
    }

    @Test
    void aConnectedDiskGetsNoSecret() throws IOException {
        free("nqn.a");
        assertThat(run("map", "db").exitCode()).isZero();
        giveKernelAuthentication();
        ordered("near");
        assertFails(
                run("map", "db", "-g", "near", "-g", "far", "--unencrypted"),
                2,
                "until it is unmapped");
        assertThat(run("map", "db").exitCode()).isZero();
        assertThat(sent().has("secret")).isFalse();
    }

    @Test
    void aFailedMapDoesNotLockOutADiskThatWaitsForItsGateway() throws IOException {
        mapped("--persistent");
        machine.remove("/sys/class/nvme/nvme0");
        machine.deadPorts.add("4420");
        giveKernelAuthentication();
        HostOrderView order = order("nqn.a", false, "near");
        cluster(NEAR).on(VOLUME, volume(order)).on(ORDER, order);
        assertThat(run("map", "db").err()).contains("no path by gateway");
        assertThat(machine.file(KEPT)).content().doesNotContain("DHHC");
        assertThat(sent().has("secret")).isFalse();
    }

    @Test
    void aVolumeOfAnotherProjectGetsOtherSecrets() throws IOException {
        giveKernelAuthentication();
        mapped();
        String first = sent().get("secret").asText();
        ObjectNode other = Json.mapper().valueToTree(volume());
        other.withObject("/labels").put("project", "shop");
        cluster(NEAR).on(VOLUME, other).on(ORDER, order("nqn.b", false, "near"));
        run("map", "db");
        assertThat(sent().get("secret").asText()).startsWith("DHHC").isNotEqualTo(first);
    }

    @Test
    void aMigrationIsAskedForAndNothingElseIs() throws IOException {
        mapped("--migrate");
        assertThat(sent().path("migrate").asBoolean()).isTrue();
        assertThat(run("map", "db", "--migrate", "--shared").exitCode()).isEqualTo(2);
    }

    @Test
    void aReleasedNodeThatKnowsNoMigrationIsToldAsTooOld() throws IOException {
        cluster(NEAR)
                .on(VOLUME, volume())
                .refuse(
                        ORDER,
                        "INVALID_ARGUMENT",
                        "the field 'migrate' is unknown; there are [host]",
                        "");
        assertThat(run("map", "db", "--migrate").err()).contains("error: UNSUPPORTED_VERSION");
    }
}
