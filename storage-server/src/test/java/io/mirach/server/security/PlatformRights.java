package io.mirach.server.security;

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
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.ExportRequest;
import io.mirach.admin.GatewayView;
import io.mirach.admin.HostClient;
import io.mirach.admin.HostOrderRequest;
import io.mirach.admin.PlatformClient;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.CapacityView;
import io.mirach.admin.access.EnrolRequest;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.access.JoinView;
import io.mirach.admin.access.KeyRequest;
import io.mirach.admin.pool.PoolClient;
import io.mirach.admin.pool.PoolView;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.model.Attachment;
import io.mirach.model.Project;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.cluster.MapScope;
import io.mirach.server.store.space.FreeSpace;
import io.mirach.tls.Credentials;
import io.mirach.tls.Keyring;
import io.mirach.tls.Pem;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** What a platform and its gateways may do. */
final class PlatformRights {
    private static final long MIB = 1 << 20;

    private final ClosedCluster cluster;
    private final String project;
    private final AdminClient driver;
    private final AccessClient access;

    /** Makes the project, with a quota of 8 MiB. */
    PlatformRights(ClosedCluster cluster, String project) {
        this.cluster = cluster;
        this.project = project;
        cluster.admin()
                .setProject(
                        project,
                        new Project.QuotaChange(
                                Optional.of(8 * MIB), Optional.empty(), Optional.empty()));
        driver = cluster.as(cluster.user(Role.PLATFORM, project + "-driver", project));
        access = new AccessClient(driver);
    }

    private static ExportRequest at(Optional<String> gateway) {
        return new ExportRequest(gateway, Attachment.Mode.READ_WRITE);
    }

    /** As a gateway with {@code ca} in its configuration joins. */
    private Credentials enrolled(String name) throws Exception {
        Keyring keyring = cluster.gatewayKeyring(name);
        AccessClient own =
                new AccessClient(
                        cluster.as(
                                Credentials.ofKey(
                                        keyring, Pem.certificates(access.authority().pem()))));
        KeyRequest key = new KeyRequest(Pem.of(keyring.makeKey().getPublic()));
        assertThat(own.session().role()).isEqualTo(Role.STRANGER);
        assertThat(codeOf(() -> own.joinByKey(key))).isEqualTo(ErrorCode.UNAUTHENTICATED);

        access.enrol(new EnrolRequest(name, Sha256.ofKey(keyring.makeKey().getPublic())));

        await().atMost(ClosedCluster.SOON).until(() -> own.session().role() == Role.GATEWAY);
        assertThat(codeOf(() -> own.joinByKey(new KeyRequest(Pem.of(Pem.newKey().getPublic())))))
                .isEqualTo(ErrorCode.FORBIDDEN);
        JoinView joined = own.joinByKey(key);
        keyring.join(joined.trust(), joined.certificate());
        assertThat(keyring.chain().get(0).getSubjectAlternativeNames())
                .as("no host, or it could pose as a node")
                .allMatch(each -> each.get(1).toString().startsWith("mirach://"));
        return Credentials.ofMachine(keyring);
    }

    void checkGateways() throws Exception {
        String name = "node-1.example";
        MirachClient gateway = cluster.client(name, enrolled(name));
        done(gateway.registerGateway(nbdGateway(name, "host", List.of())));
        assertThat(driver.gateways()).extracting(GatewayView::name).contains(name);
        for (String volume : List.of("ordered", "unordered")) {
            driver.createVolume(new CreateVolumeRequest(volume, MIB, 0));
            driver.createSnapshot(volume, new CreateSnapshotRequest("night"));
        }
        cluster.admin().createVolume(new CreateVolumeRequest("foreign", MIB, 0));

        assertThat(codeOf(() -> cluster.admin().export("foreign", at(Optional.of(name)))))
                .isEqualTo(ErrorCode.CONFLICT);
        checkForeign(name);
        driver.export("ordered", at(Optional.of(name)));

        assertThat(done(gateway.newestImage(MapScope.ofPage(""))).volumes().values())
                .extracting(Volume::name)
                .containsExactly("ordered");
        assertThat(codeOf(() -> done(gateway.attach("unordered", Attachment.Mode.READ_ONLY))))
                .isEqualTo(ErrorCode.NO_SUCH_VOLUME);
        assertThat(codeOf(() -> done(gateway.openSnapshot(new SnapshotName("unordered", "night")))))
                .isEqualTo(ErrorCode.NO_SUCH_VOLUME);
        write(done(gateway.attach("ordered", Attachment.Mode.READ_WRITE)), 0, 1);

        assertThat(codeOf(() -> driver.removeGateway(name, false)))
                .isEqualTo(ErrorCode.VOLUME_IN_USE);
        driver.removeGateway(name, true);
        assertThat(driver.volume("ordered").exports()).isEmpty();
        access.enrol(new EnrolRequest("never-up", Sha256.ofText("key")));
        driver.removeGateway("never-up", false);
        assertThat(codeOf(() -> driver.removeGateway("never-up", false)))
                .isEqualTo(ErrorCode.NO_SUCH_GATEWAY);
        cluster.gateway("lent", project);
        assertThat(codeOf(() -> driver.removeGateway("lent", true)))
                .isEqualTo(ErrorCode.NO_SUCH_GATEWAY);
        assertThat(access.audit().flatMap(List::stream))
                .anyMatch(record -> record.event().detail().contains("for gateway never-up"));
    }

    /** What drivers call finds nothing of another project. */
    private void checkForeign(String gateway) {
        cluster.admin().createSnapshot("foreign", new CreateSnapshotRequest("theirs"));
        PlatformClient platform = new PlatformClient(driver);
        HostClient hosts = new HostClient(driver);
        assertThat(platform.volume(cluster.admin().volume("foreign").id())).isEmpty();
        assertThat(platform.snapshotsNamed("theirs")).isEmpty();
        var order =
                new HostOrderRequest(
                        "nqn.a", List.of(gateway), Attachment.Mode.SHARED, List.of(), true);
        var clone = new CloneRequest("copy", Optional.of("theirs"), Optional.empty());
        assertThat(
                        List.of(
                                codeOf(() -> hosts.order("foreign", order, Duration.ZERO)),
                                codeOf(() -> hosts.withdraw("foreign", "nqn.a")),
                                codeOf(() -> driver.cloneVolume("foreign", clone)),
                                codeOf(() -> platform.deleteKeepingSnapshots("foreign", true))))
                .containsOnly(ErrorCode.NO_SUCH_VOLUME);
    }

    void checkCapacity() {
        driver.createVolume(new CreateVolumeRequest(project + "-db", 3 * MIB, 0));

        assertThat(access.capacity()).isEqualTo(new CapacityView(8 * MIB, 5 * MIB, 3 * MIB));
        CapacityView whole = cluster.access().capacity();
        long disk = cluster.admin().df().totals().totalBytes() / 3;
        // The file system may keep some blocks for root, too.
        assertThat(whole.totalBytes()).isBetween(whole.freeBytes(), FreeSpace.maxLiveBytes(disk));
        assertThat(whole.freeBytes()).isGreaterThan(8 * MIB);
        assertThat(new PoolClient(driver).one("default").freeBytes()).hasValue(5L * MIB);
        PoolView ofUser =
                new PoolClient(cluster.as(cluster.user(Role.PROJECT_USER, "paula", project)))
                        .one("default");
        assertThat(ofUser.provisionedBytes()).isEqualTo(3 * MIB);
        assertThat(ofUser.freeBytes()).isEmpty();
        assertThat(ofUser.totalBytes()).isEmpty();
    }

    /** The token lives 8 s, and is renewed until its first end is long past. */
    void checkRenewal() throws Exception {
        driver.createVolume(new CreateVolumeRequest(project + "-held", MIB, 0));
        Credentials token =
                cluster.user(
                        new GrantRequest(
                                Role.PLATFORM,
                                "brief",
                                List.of(project),
                                List.of(),
                                OptionalLong.of(8000),
                                Optional.empty()));
        AccessClient own = new AccessClient(cluster.as(token));
        long firstEndMs = own.session().expiresAtMs();
        AttachedVolume held =
                done(
                        cluster.client("import", token)
                                .attach(project + "-held", Attachment.Mode.READ_WRITE));
        write(held, 0, 5);

        await().atMost(ClosedCluster.SOON)
                .pollInterval(Duration.ofMillis(500))
                .until(() -> own.renewOwnToken().expiresAtMs() > firstEndMs + 8500);

        assertThat(read(held, 0)).isEqualTo(5);
        assertThat(own.session().expiresAtMs())
                .isBetween(firstEndMs + 1, System.currentTimeMillis() + 9000);
    }
}
