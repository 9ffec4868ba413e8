package io.mirach.server.security;

import static io.mirach.server.security.ClosedCluster.SOON;
import static io.mirach.server.security.ClosedCluster.codeOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.mirach.admin.AddDiskRequest;
import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.DiskClient;
import io.mirach.admin.access.FoundRequest;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.access.JoinRequest;
import io.mirach.admin.access.MachineJoin;
import io.mirach.admin.access.NodeJoinRequest;
import io.mirach.admin.access.RekeyRequest;
import io.mirach.admin.disk.DiskEncryptionCalls;
import io.mirach.admin.disk.RecoveryKeyRequest;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.node.dir.DeviceStack;
import io.mirach.tls.JoinCode;
import io.mirach.tls.Keyring;
import io.mirach.tls.Pem;
import io.mirach.tls.RecoveryKey;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster of unencrypted directories gets a recovery key. */
class RecoveryKeyIT {
    private static final RecoveryKey KEY = RecoveryKeys.publicHalf(1);
    private static final int SPARE = 3;

    @TempDir Path folder;

    @Test
    void theClusterRefusesNewUnencryptedDisksAndKeepsItsKeyThroughARekey() throws Exception {
        Optional<DeviceStack> below = DeviceStack.ofDirectory(folder);
        assumeFalse(below.isPresent() && below.get().isEncrypted(), "needs an unencrypted TMPDIR");
        try (ClosedCluster cluster = new ClosedCluster(folder, 4, Optional.empty())) {
            setKey(cluster);
            refuseDisks(cluster);
            refuseNodes(cluster);

            for (int node = 0; node < SPARE; node++) {
                cluster.nodes.stop(node);
                Files.move(cluster.stateDir(node), folder.resolve("lost-" + node));
            }
            for (int node = 0; node < SPARE; node++) {
                cluster.nodes.start(node);
            }
            Map<String, String> codes =
                    cluster.atSocket(0).rekey(new RekeyRequest(List.of())).codes();
            for (int node = 1; node < SPARE; node++) {
                cluster.atSocket(node)
                        .joinNode(new NodeJoinRequest(codes.get(cluster.nodes.name(node))));
            }
            AdminClient root = AdminClient.ofSocket(cluster.socket(0));
            await().atMost(SOON)
                    .ignoreExceptions()
                    .untilAsserted(
                            () ->
                                    assertThat(DiskEncryptionCalls.show(root).publicKey())
                                            .contains(KEY.pem()));
            assertThat(cluster.nodes.failures).isEmpty();
        }
    }

    private static void setKey(ClosedCluster cluster) {
        AdminClient admin = cluster.admin();
        assertThat(DiskEncryptionCalls.show(admin).recoveryKey()).isEmpty();
        for (Map<String, String> body :
                List.of(
                        Map.of("publicKey", "x"),
                        Map.of("publicKey", Pem.of(Pem.newKey().getPublic())),
                        Map.<String, String>of())) {
            assertThat(
                            codeOf(
                                    () ->
                                            admin.calls()
                                                    .call(
                                                            AdminCall.post(
                                                                    DiskEncryptionCalls.PATH,
                                                                    body))))
                    .isEqualTo(ErrorCode.INVALID_ARGUMENT);
        }
        AdminCall set = DiskEncryptionCalls.setRecoveryKey(new RecoveryKeyRequest(KEY.pem()));
        admin.calls().dryRun(List.of(set));
        assertThat(DiskEncryptionCalls.show(admin).recoveryKey()).isEmpty();

        admin.calls().call(set);
        admin.calls().call(set);

        assertThat(DiskEncryptionCalls.show(admin).recoveryKey()).contains(KEY.id());
        assertThat(admin.status().reasons())
                .filteredOn(reason -> reason.code().equals("DISK_NOT_ENCRYPTED"))
                .singleElement()
                .satisfies(reason -> assertThat(reason.items()).hasSize(3));
        assertThat(cluster.atSocket(0).audit().flatMap(List::stream))
                .filteredOn(record -> record.toString().contains(KEY.id()))
                .hasSize(1);
    }

    private void refuseDisks(ClosedCluster cluster) throws Exception {
        DiskClient disks = new DiskClient(cluster.admin());
        Path plain = Files.createDirectory(folder.resolve("plain"));
        assertThatThrownBy(() -> disks.add("node-2", new AddDiskRequest(plain.toString())))
                .hasMessageContaining("not on LUKS");
        assertThat(plain).isEmptyDirectory();
        // One that the node has already is not new.
        disks.add("node-2", new AddDiskRequest(disks.of("node-2").get(0).path()));
    }

    private static void refuseNodes(ClosedCluster cluster) throws Exception {
        assertThatThrownBy(
                        () ->
                                cluster.atSocket(SPARE)
                                        .found(new FoundRequest(3, 1, Optional.of(KEY.pem()))))
                .hasMessageContaining("not on LUKS");
        String token = cluster.access().invite(GrantRequest.of(Role.NODE, "node-4")).code();
        JoinCode code = JoinCode.parse("node", token);
        NodeJoinRequest join = new NodeJoinRequest(token);
        assertThatThrownBy(() -> cluster.atSocket(SPARE).joinNode(join))
                .hasMessageContaining("not on LUKS");
        assertThat(MachineJoin.check(code).recoveryKey()).as("it is unused").contains(KEY.pem());

        // With a used token the node cannot check by itself, so the leader must.
        MachineJoin.redeem(
                code,
                Keyring.open(cluster.stateDir(SPARE)),
                own -> new JoinRequest(code.secret(), "node-4", own, List.of(), Optional.empty()));
        assertThatThrownBy(() -> cluster.atSocket(SPARE).joinNode(join))
                .hasMessageContaining("not on LUKS");
        assertThat(cluster.admin().cluster().nodes()).hasSize(3);
    }
}
