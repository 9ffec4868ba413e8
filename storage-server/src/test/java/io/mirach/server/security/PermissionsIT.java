package io.mirach.server.security;

import static io.mirach.server.TestRecords.labelledVolume;
import static io.mirach.server.TestRecords.nbdGateway;
import static io.mirach.server.security.ClosedCluster.codeOf;
import static io.mirach.server.security.ClosedCluster.done;
import static io.mirach.server.security.ClosedCluster.read;
import static io.mirach.server.security.ClosedCluster.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.admin.CloneRequest;
import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.admin.CreateSnapshotSetRequest;
import io.mirach.admin.ExportRequest;
import io.mirach.admin.GatewayView;
import io.mirach.admin.ProjectView;
import io.mirach.admin.VolumeView;
import io.mirach.admin.access.AccessClient;
import io.mirach.client.AttachOptions;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.model.Attachment;
import io.mirach.model.BlockRange;
import io.mirach.model.ClusterImage;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Project;
import io.mirach.model.Slot;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.Json;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.MapScope;
import io.mirach.protocol.data.BlockStatusRequest;
import io.mirach.protocol.data.BlockStatusRequestCodec;
import io.mirach.protocol.data.ReadRequest;
import io.mirach.protocol.data.ReadRequestCodec;
import io.mirach.protocol.data.WriteIdentity;
import io.mirach.protocol.data.ZeroRequest;
import io.mirach.protocol.data.ZeroRequestCodec;
import io.mirach.server.NodeCaller;
import io.mirach.server.admin.http.IdempotencyKey;
import io.mirach.tls.Credentials;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.assertj.core.api.ThrowableAssert;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Who may do what in a closed cluster. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PermissionsIT {
    private static final Path TABLES = Path.of("src/test/resources/api/permissions.md");
    private static final long SIZE = 1 << 20;

    private ClosedCluster cluster;

    @BeforeAll
    void start(@TempDir Path folder) throws IOException {
        cluster = new ClosedCluster(folder, 3, Optional.empty());
        for (String project : List.of("red", "blue")) {
            cluster.admin()
                    .setProject(
                            project,
                            new Project.QuotaChange(
                                    Optional.empty(), Optional.empty(), Optional.empty()));
        }
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    private VolumeView create(AdminClient client, String name, String project) {
        return client.createVolume(labelledVolume(name, SIZE, new VolumeLabels(project, Map.of())));
    }

    @Test
    void theTablesHaveWhatEveryRouteAndOpcodeAnswersToEveryCaller() throws Exception {
        String seen = new PermissionTable(cluster).text();
        Path own =
                Files.writeString(
                        Files.createDirectories(Path.of("target")).resolve("permissions.md"), seen);
        assertThat(Files.readString(TABLES))
                .as("if that is meant, take the tables from %s", own)
                .endsWith(seen);
    }

    @Test
    void theNextProjectOfANameInheritsNoIdempotencyKeys() throws Exception {
        Project.QuotaChange quota =
                new Project.QuotaChange(Optional.empty(), Optional.of(5L), Optional.empty());
        for (int round = 0; round < 2; round++) {
            cluster.admin().setProject("brief", quota);
            Credentials user = cluster.user(Role.PROJECT_USER, "bea", "brief");
            long id = createOnce(user, "brief-db");
            cluster.admin().setProject("brief", quota);
            assertThat(createOnce(user, "brief-db")).isEqualTo(id);

            cluster.admin().deleteVolume("brief-db");
            cluster.access().revoke("user", "bea", false);
            cluster.admin().removeProject("brief");
        }
    }

    private long createOnce(Credentials user, String name) throws Exception {
        String body = Json.mapper().writeValueAsString(Map.of("name", name, "sizeBytes", SIZE));
        HttpRequest request =
                user.request(cluster.admin().endpoints().get(0), "/v1/volumes")
                        .header(IdempotencyKey.HEADER, "first")
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(body))
                        .build();
        HttpResponse<String> answer =
                user.newHttpClient().build().send(request, HttpResponse.BodyHandlers.ofString());
        assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
        return Json.mapper().readValue(answer.body(), VolumeView.class).id();
    }

    @Test
    void aTenantSeesAndTouchesItsOwnProjectAlone() throws Exception {
        AdminClient red = cluster.as(cluster.user(Role.PROJECT_ADMIN, "rita", "red"));
        AdminClient blue = cluster.as(cluster.user(Role.PROJECT_USER, "ben", "blue"));
        assertThat(create(red, "red-db", VolumeLabels.DEFAULT_PROJECT).labels().project())
                .isEqualTo("red");
        create(blue, "blue-db", "blue");
        create(blue, "blue-old", "blue");
        blue.createSnapshot("blue-db", new CreateSnapshotRequest("night"));
        blue.trashVolume("blue-old", false);
        red.cloneVolume("red-db", new CloneRequest("red-copy", Optional.empty(), Optional.empty()));

        assertThat(red.volumes())
                .extracting(VolumeView::name)
                .containsExactly("red-copy", "red-db");
        assertThat(red.snapshots()).isEmpty();
        assertThat(red.trash()).isEmpty();
        assertThat(red.projects()).extracting(ProjectView::name).containsExactly("red");
        red.emptyTrash();
        assertThat(blue.trash()).hasSize(1);
        for (ThrowableAssert.ThrowingCallable call :
                List.<ThrowableAssert.ThrowingCallable>of(
                        () -> red.volume("blue-db"),
                        () -> red.deleteVolume("blue-db", true),
                        () -> red.purgeVolume("blue-old", Optional.empty()),
                        () -> red.deleteSnapshot(new SnapshotName("blue-db", "night")),
                        () ->
                                red.createSnapshots(
                                        new CreateSnapshotSetRequest(
                                                List.of("red-db@x", "blue-db@x"))),
                        () ->
                                red.cloneVolume(
                                        "blue-db",
                                        new CloneRequest(
                                                "loot", Optional.of("night"), Optional.empty())))) {
            assertThat(codeOf(call)).isEqualTo(ErrorCode.NO_SUCH_VOLUME);
        }
        assertThat(codeOf(() -> create(red, "cuckoo", "blue")))
                .isEqualTo(ErrorCode.NO_SUCH_PROJECT);
        assertThat(codeOf(() -> blue.deleteVolume("blue-db", true)))
                .as("past the trash")
                .isEqualTo(ErrorCode.FORBIDDEN);

        MirachClient client = cluster.client("transfer", red.credentials());
        assertThat(done(client.newestImage(MapScope.ofPage(""))).volumes().values())
                .extracting(Volume::name)
                .containsOnly("red-copy", "red-db");
        assertThat(codeOf(() -> done(client.attach("blue-db", Attachment.Mode.READ_ONLY))))
                .isEqualTo(ErrorCode.NO_SUCH_VOLUME);
        AttachedVolume own = done(client.attach("red-db", Attachment.Mode.READ_WRITE));
        write(own, 0, 7);
        assertThat(read(own, 0)).isEqualTo(7);
        assertThat(blue.attachments()).isEmpty();
        Credentials key = cluster.gateway("red-host", "red");
        done(
                cluster.client("red-host", key)
                        .registerGateway(nbdGateway("red-host", "host", List.of())));
        assertThat(red.gateways()).extracting(GatewayView::name).containsExactly("red-host");
        assertThat(blue.gateways()).isEmpty();
        assertThat(
                        codeOf(
                                () ->
                                        blue.export(
                                                "blue-db",
                                                new ExportRequest(
                                                        Optional.of("red-host"),
                                                        Attachment.Mode.READ_ONLY))))
                .isEqualTo(ErrorCode.NO_SUCH_GATEWAY);
        assertThat(new AccessClient(red).audit().flatMap(List::stream))
                .isNotEmpty()
                .allMatch(record -> record.event().project().equals("red"));
    }

    @Test
    void aTenantOrdersForHostsOnlyItsVolumesAtItsGateways() throws Exception {
        new HostOrderRights(cluster).check();
    }

    @Test
    void aPlatformsGatewayGetsOnlyWhatItOrdersThere() throws Exception {
        new PlatformRights(cluster, "cloud").checkGateways();
    }

    @Test
    void aPlatformSeesTheSpaceWithinItsQuota() {
        new PlatformRights(cluster, "small").checkCapacity();
    }

    @Test
    void aPlatformThatRenewsItsTokenOutlivesItsEnd() throws Exception {
        new PlatformRights(cluster, "lasting").checkRenewal();
    }

    @Test
    void aGatewayGetsAtNothingButWhatIsOrderedThere() throws Exception {
        create(cluster.admin(), "mine", VolumeLabels.DEFAULT_PROJECT);
        create(cluster.admin(), "theirs", VolumeLabels.DEFAULT_PROJECT);
        MirachClient owner =
                cluster.client("honest", cluster.gateway("honest", VolumeLabels.DEFAULT_PROJECT));
        AttachedVolume held = done(owner.attach("theirs", Attachment.Mode.READ_WRITE));
        write(held, 0, 1);
        cluster.admin().createSnapshot("theirs", new CreateSnapshotRequest("secret"));
        Volume theirs =
                done(owner.newestImage(MapScope.TOPOLOGY)).volumeNamed("theirs").orElseThrow();

        Credentials key = cluster.gateway("taken-over");
        MirachClient thief = cluster.client("taken-over", key);
        done(thief.registerGateway(nbdGateway("taken-over", "host", List.of())));
        cluster.admin()
                .export(
                        "mine",
                        new ExportRequest(Optional.of("taken-over"), Attachment.Mode.READ_ONLY));
        ClusterImage known =
                done(
                        thief.newestImage(
                                MapScope.ofPage("").and(MapScope.ofIds(Set.of(theirs.id())))));
        assertThat(known.volumes().values()).extracting(Volume::name).containsExactly("mine");
        assertThat(
                        codeOf(
                                () ->
                                        done(
                                                thief.attach(
                                                        "theirs",
                                                        AttachOptions.forced(
                                                                Attachment.Mode.READ_WRITE)))))
                .isEqualTo(ErrorCode.NO_SUCH_VOLUME);
        assertThat(codeOf(() -> done(thief.attach("mine", Attachment.Mode.READ_WRITE))))
                .isEqualTo(ErrorCode.FORBIDDEN);
        assertThat(
                        codeOf(
                                () ->
                                        done(
                                                thief.registerGateway(
                                                        nbdGateway("honest", "host", List.of())))))
                .isEqualTo(ErrorCode.FORBIDDEN);
        assertThat(read(done(thief.attach("mine", Attachment.Mode.READ_ONLY)), 0)).isZero();

        PlacementGroupId group = theirs.slots().get(0);
        LayerId snapshot = new LayerId(theirs.snapshots().get(0).id());
        VolumeId mine = known.volumeNamed("mine").orElseThrow().id();
        try (NodeCaller caller = new NodeCaller(known, key)) {
            assertThat(
                            readAs(
                                    caller,
                                    new ReadRequest(
                                            group,
                                            theirs.id(),
                                            Optional.of(held.epoch()),
                                            theirs.head(),
                                            0,
                                            1,
                                            Optional.empty())))
                    .isEqualTo(ErrorCode.FORBIDDEN);
            assertThat(
                            readAs(
                                    caller,
                                    new ReadRequest(
                                            group,
                                            theirs.id(),
                                            Optional.empty(),
                                            snapshot,
                                            0,
                                            1,
                                            Optional.empty())))
                    .isEqualTo(ErrorCode.FORBIDDEN);
            assertThat(
                            readAs(
                                    caller,
                                    new ReadRequest(
                                            group,
                                            mine,
                                            Optional.empty(),
                                            snapshot,
                                            0,
                                            1,
                                            Optional.empty())))
                    .as("their snapshot under its own volume")
                    .isEqualTo(ErrorCode.UNKNOWN_LAYER);
            assertThat(
                            readAs(
                                    caller,
                                    new ReadRequest(
                                            group,
                                            mine,
                                            Optional.of(held.epoch()),
                                            theirs.head(),
                                            0,
                                            1,
                                            Optional.empty())))
                    .isEqualTo(ErrorCode.FENCED);
            ZeroRequest zero =
                    new ZeroRequest(
                            group,
                            new WriteIdentity(
                                    theirs.id(), held.epoch(), new Slot(0), 2, 2, theirs.head()),
                            0,
                            ClosedCluster.BLOCK);
            assertThat(
                            codeOf(
                                    () ->
                                            done(
                                                    caller.ask(
                                                            Opcode.ZERO,
                                                            () ->
                                                                    ZeroRequestCodec.encode(
                                                                            zero,
                                                                            ByteBufAllocator
                                                                                    .DEFAULT)))))
                    .isEqualTo(ErrorCode.FORBIDDEN);
            BlockStatusRequest diff =
                    new BlockStatusRequest(
                            group,
                            mine,
                            Optional.empty(),
                            known.volumes().get(mine).head(),
                            new BlockRange(0, 1),
                            1,
                            Optional.of(snapshot),
                            OptionalLong.empty());
            assertThat(
                            codeOf(
                                    () ->
                                            done(
                                                    caller.ask(
                                                            Opcode.BLOCK_STATUS,
                                                            () ->
                                                                    BlockStatusRequestCodec.encode(
                                                                            diff,
                                                                            ByteBufAllocator
                                                                                    .DEFAULT)))))
                    .isEqualTo(ErrorCode.FORBIDDEN);
        }
        assertThat(read(held, 0)).isEqualTo(1);
        assertThat(read(done(owner.openSnapshot(new SnapshotName("theirs", "secret"))), 0))
                .isEqualTo(1);
        assertThat(key.keyring().trust().orElseThrow().grants().values())
                .extracting(Grant::role)
                .isSubsetOf(Role.NODE, Role.CLIENT);
    }

    private static ErrorCode readAs(NodeCaller caller, ReadRequest request) {
        return codeOf(
                () ->
                        done(
                                caller.ask(
                                        Opcode.READ,
                                        () ->
                                                ReadRequestCodec.encode(
                                                        request, ByteBufAllocator.DEFAULT))));
    }

    @Test
    void aRevokedTokenLosesTheConnectionsThatItHas() throws Exception {
        create(cluster.admin(), "shared", VolumeLabels.DEFAULT_PROJECT);
        Credentials olga = cluster.user(Role.OPERATOR, "olga");
        AttachedVolume volume =
                done(cluster.client("transfer", olga).attach("shared", Attachment.Mode.READ_WRITE));
        write(volume, 0, 1);

        cluster.access().revoke("user", "olga", false);

        for (HttpEndpoint node : cluster.admin().endpoints()) {
            await().atMost(ClosedCluster.SOON)
                    .until(
                            () -> codeOf(cluster.as(olga).at(node)::cluster),
                            ErrorCode.UNAUTHENTICATED::equals);
        }
        assertThat(codeOf(() -> read(volume, 0))).isEqualTo(ErrorCode.UNAUTHENTICATED);
        await().atMost(ClosedCluster.SOON)
                .untilAsserted(
                        () ->
                                assertThat(cluster.admin().attachments())
                                        .noneMatch(held -> held.volume().equals("shared")));
    }

    @Test
    void randomTenantsReachWhatIsTheirsAndNothingElse() throws Exception {
        long seed = Long.getLong("mirach.seed", 1);
        System.out.println("random tenants: -Dmirach.seed=" + seed);
        new RandomTenants(cluster, seed).run(Integer.getInteger("mirach.rounds", 9));
    }

    @Test
    void aGatewayThatNeverStartedIsRemovedAndJoinsAgainWithANewKey() {
        Credentials first = cluster.gateway("unstarted");

        cluster.admin().removeGateway("unstarted", false);
        Credentials second = cluster.gateway("unstarted");

        assertThat(codeOf(new AccessClient(cluster.as(second))::authority)).isEqualTo(ErrorCode.OK);
        assertThat(codeOf(new AccessClient(cluster.as(first))::authority))
                .isEqualTo(ErrorCode.UNAUTHENTICATED);
    }

    @Test
    void halfOpenHandshakesEndAndKeepNobodyOut() throws Exception {
        create(cluster.admin(), "busy", VolumeLabels.DEFAULT_PROJECT);
        new Strangers(cluster).leaveHandshakesHalfOpen("busy");
    }

    @Test
    void tokensOfAnotherClusterKeepNobodyFromLoggingIn() throws IOException {
        new Strangers(cluster).bringTokensOfAnotherCluster();
    }
}
