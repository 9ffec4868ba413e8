package io.mirach.server.security;

import static io.mirach.server.TestRecords.nbdGateway;
import static io.mirach.server.security.ClosedCluster.SOON;
import static io.mirach.server.security.ClosedCluster.codeOf;
import static io.mirach.server.security.ClosedCluster.done;
import static io.mirach.server.security.ClosedCluster.read;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.ExportRequest;
import io.mirach.admin.VolumeSettings;
import io.mirach.admin.VolumeView;
import io.mirach.client.MirachClient;
import io.mirach.client.VolumeIo;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.Project;
import io.mirach.model.SnapshotName;
import io.mirach.model.StorageNode;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.MapScope;
import io.mirach.server.NodeCaller;
import io.mirach.server.cluster.ReplicaOrder;
import io.mirach.tls.Credentials;
import io.mirach.tls.Keyring;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/**
 * Random calls of several tenants and their gateways at a real cluster, by HTTP and the native
 * protocol. In between volumes move, tenants leave their names to new ones, and the meta leader
 * changes. A call must succeed if and only if its volume is the caller's.
 */
final class RandomTenants {
    private static final int TENANTS = 3;
    private static final Set<ErrorCode> REFUSALS =
            EnumSet.of(
                    ErrorCode.NO_SUCH_VOLUME,
                    ErrorCode.FORBIDDEN,
                    ErrorCode.FENCED,
                    ErrorCode.UNAUTHENTICATED);

    /** Its project, user and gateway have one name. */
    private record Tenant(
            String name,
            AdminClient http,
            MirachClient user,
            MirachClient gateway,
            Credentials key) {}

    private record Opened(Tenant by, MirachClient client, String volume, VolumeIo blocks) {}

    private final ClosedCluster cluster;
    private final Random random;
    private final List<Tenant> tenants = new ArrayList<>();
    private final List<Tenant> gone = new ArrayList<>();
    private final Map<String, Tenant> owners = new TreeMap<>();
    private final List<Opened> opened = new ArrayList<>();

    RandomTenants(ClosedCluster cluster, long seed) {
        this.cluster = cluster;
        this.random = new Random(seed);
    }

    void run(int rounds) throws Exception {
        for (int i = 0; i < TENANTS; i++) {
            Tenant tenant = admit("tenant-" + i);
            String volume = "wanderer-" + i;
            tenant.http().createVolume(new CreateVolumeRequest(volume, 1 << 20, 0));
            tenant.http().createSnapshot(volume, new CreateSnapshotRequest("s"));
            owners.put(volume, tenant);
        }
        for (int round = 1; round <= rounds; round++) {
            for (int call = 0; call < 10; call++) {
                String volume = any(owners.keySet());
                call(random.nextBoolean() ? owners.get(volume) : any(tenants), volume);
            }
            if (round % 4 == 0) {
                changeLeader();
            }
            if (round % 3 == 0) {
                replace(any(tenants));
            } else {
                move(any(owners.keySet()), any(tenants));
            }
            check();
        }
        for (String volume : owners.keySet()) {
            label(volume, VolumeLabels.DEFAULT_PROJECT);
        }
    }

    private <T> T any(Collection<T> all) {
        return List.copyOf(all).get(random.nextInt(all.size()));
    }

    private Tenant admit(String name) throws Exception {
        cluster.admin()
                .setProject(
                        name,
                        new Project.QuotaChange(
                                Optional.empty(), Optional.empty(), Optional.empty()));
        Credentials user = cluster.user(Role.PROJECT_ADMIN, name, name);
        Credentials key = cluster.gateway(name, name);
        Tenant tenant =
                new Tenant(
                        name,
                        cluster.as(user),
                        cluster.client(name, user),
                        cluster.client(name, key),
                        key);
        done(tenant.gateway().registerGateway(nbdGateway(name, "host", List.of())));
        tenants.add(tenant);
        return tenant;
    }

    private void call(Tenant tenant, String volume) {
        MirachClient client = random.nextBoolean() ? tenant.user() : tenant.gateway();
        int kind = random.nextInt(6);
        ErrorCode code =
                codeOf(
                        () -> {
                            switch (kind) {
                                case 0, 1 ->
                                        keep(
                                                tenant,
                                                client,
                                                volume,
                                                done(
                                                        client.attach(
                                                                volume, Attachment.Mode.SHARED)));
                                case 2 ->
                                        keep(
                                                tenant,
                                                client,
                                                volume,
                                                done(
                                                        client.openSnapshot(
                                                                new SnapshotName(volume, "s"))));
                                case 3 ->
                                        tenant.http()
                                                .export(
                                                        volume,
                                                        new ExportRequest(
                                                                Optional.of(tenant.name()),
                                                                Attachment.Mode.SHARED));
                                case 4 ->
                                        tenant.http()
                                                .changeVolume(
                                                        volume,
                                                        new VolumeSettings(
                                                                Optional.of(random.nextBoolean()),
                                                                Optional.empty()));
                                default -> tenant.http().snapshots(volume);
                            }
                        });
        assertThat(code)
                .as("call %d of %s for %s", kind, tenant.name(), volume)
                .isIn(owners.get(volume).equals(tenant) ? Set.of(ErrorCode.OK) : REFUSALS);
    }

    private void keep(Tenant tenant, MirachClient client, String volume, VolumeIo blocks)
            throws Exception {
        read(blocks, 0);
        opened.add(new Opened(tenant, client, volume, blocks));
    }

    private void move(String volume, Tenant to) {
        label(volume, to.name());
        owners.put(volume, to);
    }

    private void label(String volume, String project) {
        cluster.admin()
                .changeVolume(
                        volume,
                        new VolumeSettings(
                                Optional.empty(),
                                Optional.of(
                                        new VolumeLabels.Change(
                                                Optional.of(project), Map.of(), List.of())),
                                VolumeOptions.Change.NONE));
    }

    /** Its volumes go to others. The new gateway has the state-dir of the old one. */
    private void replace(Tenant old) throws Exception {
        tenants.remove(old);
        gone.add(old);
        // A gateway that is turned away waits for ever, so its key is tried instead.
        opened.removeIf(each -> each.client().equals(old.gateway()));
        cluster.access().revoke("user", old.name(), false);
        if (random.nextBoolean()) {
            cluster.access().revoke("gateway", old.name(), false);
        } else {
            cluster.admin().removeGateway(old.name(), true);
        }
        for (String volume : owners.keySet()) {
            if (owners.get(volume).equals(old)) {
                move(volume, any(tenants));
            }
        }
        cluster.admin().removeProject(old.name());
        move(any(owners.keySet()), admit(old.name()));
    }

    private void changeLeader() throws Exception {
        ClusterImage image = tenants.get(0).user().image();
        String from = cluster.admin().status().metaLeader().orElseThrow();
        StorageNode leader = image.nodes().get(from);
        StorageNode next =
                image.nodes().get(cluster.nodes.name((cluster.nodes.indexOf(from) + 1) % 3));
        try (NodeCaller node =
                new NodeCaller(
                        image.withNodes(Map.of(from, leader)),
                        Credentials.ofMachine(Keyring.open(cluster.stateDir(0))))) {
            done(
                    node.ask(
                            Opcode.TRANSFER_LEADERSHIP,
                            new ReplicaOrder.Transfer(
                                    leader.dataDirs().get(0).id(),
                                    image.metaGroupId(),
                                    next.dataDirs().get(0).id())));
        }
        await().atMost(SOON)
                .ignoreExceptions()
                .until(() -> !cluster.admin().status().metaLeader().orElse(from).equals(from));
    }

    private void check() throws Exception {
        for (Tenant tenant : tenants) {
            List<String> own =
                    owners.keySet().stream()
                            .filter(volume -> owners.get(volume).equals(tenant))
                            .toList();
            assertThat(tenant.http().volumes()).extracting(VolumeView::name).isEqualTo(own);
            for (MirachClient client : List.of(tenant.user(), tenant.gateway())) {
                assertThat(done(client.newestImage(MapScope.ofPage(""))).volumes().values())
                        .extracting(Volume::name)
                        .containsExactlyInAnyOrderElementsOf(own);
            }
        }
        for (Opened each : List.copyOf(opened)) {
            if (!owners.get(each.volume()).equals(each.by())) {
                assertThat(codeOf(() -> read(each.blocks(), 0)))
                        .as("%s reads %s", each.by().name(), each.volume())
                        .matches(
                                code ->
                                        REFUSALS.contains(code)
                                                || code == ErrorCode.NO_SUCH_SNAPSHOT);
                opened.remove(each);
            }
        }
        for (Tenant old : gone) {
            assertThat(codeOf(old.http()::volumes)).isEqualTo(ErrorCode.UNAUTHENTICATED);
            assertThat(codeOf(cluster.as(old.key())::cluster)).isEqualTo(ErrorCode.UNAUTHENTICATED);
            old.user().close();
            old.gateway().close();
        }
        gone.clear();
    }
}
