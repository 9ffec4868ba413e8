package io.mirach.ops.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.access.JoinCheckView;
import io.mirach.admin.access.KnownNode;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Keyring;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What setup and join make of disks with data, of lost disks, and of corrected options. */
class NodePlanTest {
    private static final UUID CLUSTER = new UUID(1, 1);
    private static final UUID FIRST = new UUID(2, 1);
    private static final UUID SECOND = new UUID(2, 2);
    private static final List<HttpEndpoint> CONTACTS = List.of(new HttpEndpoint("127.0.0.1", 1));

    @TempDir Path root;
    private FakeSystemd host;
    private NodeSetup setup;
    private Path intact;
    private final NodeOptions options = new NodeOptions();

    @BeforeEach
    void install() throws IOException {
        host = new FakeSystemd(root);
        setup = new NodeSetup(host.machine(), options);
        intact = host.dataDir("intact", CLUSTER, "n2", FIRST);
        options.address = Optional.of("192.0.2.2");
        options.disks = List.of(intact);
    }

    private static Optional<Invited> token(String node, Optional<String> liveKey, UUID... needed) {
        return Optional.of(
                new Invited(
                        new JoinCheckView(
                                Grant.ofNode(node),
                                List.of(),
                                Optional.of(CLUSTER),
                                Optional.of(
                                        new KnownNode(
                                                node,
                                                liveKey,
                                                "east",
                                                "",
                                                List.of(FIRST, SECOND),
                                                List.of(needed),
                                                false)),
                                Optional.empty())));
    }

    private static Optional<Invited> token(UUID... needed) {
        return token("n2", Optional.empty(), needed);
    }

    private Keyring configure(Path... dataDirs) throws IOException {
        Files.writeString(
                host.file("/etc/mirach/node.yaml"),
                ManagedConfig.text(
                        setup.settings("n2", List.of(dataDirs), "192.0.2.1").put("rack", "r1")));
        options.address = Optional.empty();
        return host.join("node", CLUSTER);
    }

    @Test
    void aReinstalledNodeKeepsItsDiskNameAndZone() throws Exception {
        NodeSetup.Plan plan = setup.plan(CONTACTS, token(FIRST, SECOND));

        assertThat(plan.config().name()).isEqualTo("n2");
        assertThat(plan.config().zone()).isEqualTo("east");
        assertThat(plan.config().dataDirs()).containsExactly(intact);
        assertThat(host.told.toString()).contains("knows 2 disks of this node");
    }

    @Test
    void aDiskWithoutAnUnusedTokenGrantsNothing() {
        for (List<HttpEndpoint> contacts : List.of(CONTACTS, List.<HttpEndpoint>of())) {
            assertThatThrownBy(() -> setup.plan(contacts, Optional.empty()))
                    .hasMessageContainingAll(
                            "node n2 of cluster " + CLUSTER, "no key or unused token");
        }
    }

    @Test
    void aRekeyTakesANodesDisksAndFormatsNone() throws Exception {
        NodeSetup rekey = new NodeSetup(host.machine(), options, /* rekey= */ true);
        assertThat(rekey.plan(List.of(), Optional.empty()).config().name()).isEqualTo("n2");

        options.disks = List.of(intact, root.resolve("blank"));
        assertThatThrownBy(() -> rekey.plan(List.of(), Optional.empty()))
                .hasMessageContaining("only disks that hold a node's data");
    }

    @Test
    void aDiskThatARekeyDoesNotKnowMayBeTheNewerOne() {
        var stale = new KnownNode("n2", Optional.empty(), "", "", List.of(SECOND), List.of(), true);
        var view =
                new JoinCheckView(
                        Grant.ofNode("n2"),
                        List.of(),
                        Optional.of(CLUSTER),
                        Optional.of(stale),
                        Optional.empty());
        assertThatThrownBy(() -> setup.plan(CONTACTS, Optional.of(new Invited(view))))
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> assertThat(e.remedy()).startsWith("erase nothing"));
    }

    @Test
    void theDisksMustBeThoseOfTheTokensNode() throws IOException {
        assertThatThrownBy(() -> setup.plan(CONTACTS, token("n3", Optional.empty())))
                .hasMessageEndingWith("the token is for node n3");
        assertThatThrownBy(() -> setup.plan(CONTACTS, token("n2", Optional.of("its key"))))
                .hasMessageContaining("is running");

        options.disks = List.of(intact, host.dataDir("old", CLUSTER, "n2", new UUID(2, 9)));
        assertThatThrownBy(() -> setup.plan(CONTACTS, token()))
                .hasMessageContaining(root.resolve("old") + " is outdated");

        options.disks = List.of(host.dataDir("foreign", new UUID(1, 2), "n2", FIRST));
        assertThatThrownBy(() -> setup.plan(CONTACTS, token()))
                .hasMessageEndingWith("the token is for cluster " + CLUSTER);
    }

    @Test
    void aBlankDiskReplacesALostOneUnlessAQuorumNeedsThat() throws Exception {
        configure(root.resolve("lost"), intact);
        options.disks = List.of(root.resolve("new"));

        NodeSetup.Plan plan = setup.plan(CONTACTS, token(FIRST));

        assertThat(plan.config().dataDirs()).containsExactly(intact, root.resolve("new"));
        assertThat(plan.dropped()).containsExactly(root.resolve("lost"));
        assertThat(plan.config().httpAddress().host()).isEqualTo("192.0.2.1");
        assertThat(plan.config().rack()).isEqualTo("r1");
        assertThatThrownBy(() -> setup.plan(CONTACTS, token(SECOND)))
                .hasMessageContaining("no quorum");
    }

    @Test
    void aMemberGetsOtherDisksOnlyWithATokenAndWhileItIsStopped() throws Exception {
        String key = Sha256.ofKey(configure(intact).makeKey().getPublic());
        options.disks = List.of(root.resolve("new"));

        assertThatThrownBy(() -> setup.plan(CONTACTS, Optional.empty()))
                .hasMessageContaining("in use");
        assertThatThrownBy(() -> setup.plan(CONTACTS, token("n2", Optional.of(key))))
                .hasMessageContaining("in use");
    }

    @Test
    void optionsCanBeCorrectedUntilTheNodeIsAMember() throws Exception {
        Path unused = root.resolve("unused");
        configure(unused);
        options.disks = List.of();
        options.address = Optional.of("192.0.2.7");
        assertThat(setup.plan(CONTACTS, Optional.empty()).text())
                .get()
                .asString()
                .contains("192.0.2.7:7480");

        assertThatThrownBy(() -> setup.plan(List.of(), Optional.empty()))
                .hasMessageContaining("in use");
        Files.createFile(host.file("/var/lib/mirach/node/founding.json"));
        assertThat(setup.plan(List.of(), Optional.empty()).config().dataDirs())
                .containsExactly(unused);

        Files.writeString(host.file("/etc/fstab"), "UUID=1 " + unused + " ext4 nofail");
        assertThatThrownBy(() -> setup.plan(CONTACTS, Optional.empty()))
                .hasMessageContaining("in use");
    }
}
