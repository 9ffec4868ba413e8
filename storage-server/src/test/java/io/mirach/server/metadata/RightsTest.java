package io.mirach.server.metadata;

import static io.mirach.server.metadata.Tenancy.ROOT;
import static io.mirach.server.metadata.Tenancy.attach;
import static io.mirach.server.metadata.Tenancy.create;
import static io.mirach.server.metadata.Tenancy.enrol;
import static io.mirach.server.metadata.Tenancy.enrolled;
import static io.mirach.server.metadata.Tenancy.export;
import static io.mirach.server.metadata.Tenancy.grant;
import static io.mirach.server.metadata.Tenancy.invite;
import static io.mirach.server.metadata.Tenancy.move;
import static io.mirach.server.metadata.Tenancy.project;
import static io.mirach.server.metadata.Tenancy.redeem;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import io.mirach.admin.access.GrantRequest;
import io.mirach.model.Attachment;
import io.mirach.model.Project;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.server.TestRecords;
import io.mirach.testing.Rounds;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What ends with a right, and what goes on. */
class RightsTest {
    private static final VolumeId VM = new VolumeId(1);

    private final Tenancy cluster = new Tenancy();
    private int codes;

    @BeforeEach
    void start() {
        asRoot(project("red"), project("blue"), create("vm", "red"));
    }

    private void asRoot(MetaCommand... commands) {
        for (MetaCommand command : commands) {
            cluster.order(ROOT, command).orThrow();
        }
        cluster.settle();
    }

    private Caller join(String key, Grant grant) {
        String code = "code" + codes++;
        Caller caller = Caller.of(Sha256.ofText(key), grant, "");
        asRoot(invite(code, grant));
        cluster.order(caller, redeem(code, caller)).orThrow();
        return caller;
    }

    private Caller serving(Caller orderer, String... projects) {
        Caller gateway = join("key", grant(Role.GATEWAY, "hv", projects));
        asRoot(new NodeCommand.AddGateway(MetaFixtures.gateway("hv")));
        cluster.order(orderer, export(VM, "hv")).orThrow();
        cluster.order(gateway, attach(VM, gateway)).orThrow();
        cluster.settle();
        return gateway;
    }

    private VolumeAccess access() {
        return cluster.image().accessTo(VM);
    }

    @Test
    void aMoveFencesTheFormerProjectsGatewayInTheSameVersion() {
        Caller gateway = serving(ROOT, "red");
        long version = cluster.image().version();

        assertThat(cluster.order(ROOT, move(VM, "blue")).mapVersion()).isEqualTo(version + 1);

        assertThat(access().held()).isEmpty();
        assertThat(access().admitted()).isFalse();
        cluster.settle();
        assertThat(cluster.order(gateway, attach(VM, gateway)).code())
                .isEqualTo(ErrorCode.NO_SUCH_VOLUME);
    }

    @ParameterizedTest
    @ValueSource(strings = {"*", "blue", "default"})
    void anOperatorsOrderOutlivesAMoveThatTakesNothingFromItsGateway(String project) {
        serving(ROOT, project);
        VolumeAccess before = access();

        asRoot(move(VM, "blue"));

        assertThat(access()).isEqualTo(before);
    }

    private void mapping(Caller orderer, String... projects) {
        Caller gateway = join("key", grant(Role.GATEWAY, "hv", projects));
        asRoot(new NodeCommand.AddGateway(MetaFixtures.nvmeGateway("hv")));
        cluster.order(orderer, orderHost()).orThrow();
        cluster.order(gateway, MetaFixtures.takeOver(access(), "nqn.host", "hv")).orThrow();
        cluster.settle();
    }

    private static MetaCommand orderHost() {
        return MetaFixtures.orderHost(VM, "nqn.host", Attachment.Mode.READ_WRITE, false, "hv");
    }

    @Test
    void aTenantsHostOrderEndsWithAMove() {
        mapping(join("token", grant(Role.PROJECT_USER, "rita", "red")), "*");

        asRoot(move(VM, "blue"));

        assertThat(access().unused()).isTrue();
    }

    @Test
    void aHostOrderEndsWithTheKeyOfItsGateway() {
        mapping(ROOT);

        asRoot(new TrustCommand.Revoke("gateway", "hv"));

        assertThat(access().unused()).isTrue();
    }

    @Test
    void aTenantOrdersHostsOnlyAtItsOwnGateways() {
        mapping(ROOT, "blue");
        Caller rita = join("token", grant(Role.PROJECT_USER, "rita", "red"));

        assertThat(cluster.order(rita, orderHost()).code()).isEqualTo(ErrorCode.NO_SUCH_GATEWAY);
    }

    @Test
    void aTenantsOrderAtASharedGatewayOutlivesItsUserButNotAMove() {
        serving(join("token", grant(Role.PROJECT_USER, "rita", "red")), "*");

        asRoot(new TrustCommand.Revoke("user", "rita"));
        assertThat(access().held()).hasSize(1);

        asRoot(move(VM, "blue"));
        assertThat(access().unused()).isTrue();
    }

    @Test
    void aNewKeyKeepsAGatewaysOrdersUnlessItsProjectsChangeToo() {
        serving(ROOT);

        join("key", grant(Role.GATEWAY, "hv", "default"));
        assertThat(access().held()).hasSize(1);

        join("second", grant(Role.GATEWAY, "hv", "default"));
        assertThat(access().held()).isEmpty();
        assertThat(access().exports()).hasSize(1);

        join("third", grant(Role.GATEWAY, "hv", "blue"));
        assertThat(access().exports()).isEmpty();
    }

    @Test
    void anOrderToARevokedGatewayDoesNotReachAnotherProjectsOfThatName() {
        serving(ROOT, "red");
        asRoot(new TrustCommand.Revoke("gateway", "hv"), export(VM, "hv"));

        join("second", grant(Role.GATEWAY, "hv", "blue"));

        assertThat(access().unused()).isTrue();
    }

    @Test
    void anEvictedGatewayLosesAllInOneEntry() {
        Caller gateway = serving(ROOT, "red");

        asRoot(new NodeCommand.EvictGateway("hv", "lost"));

        assertThat(access().unused()).isTrue();
        assertThat(cluster.image().gateways()).isEmpty();
        assertThat(cluster.order(gateway, attach(VM, gateway)).code())
                .isEqualTo(ErrorCode.UNAUTHENTICATED);
    }

    @Test
    void aRevokedClientLeavesItsAudiencesAndItsKeyStaysOut() {
        serving(ROOT);
        asRoot(
                new TrustCommand.AddClient("1", "one", false, 1),
                new TrustCommand.AddClient("2", "two", false, 1),
                export(VM, "hv", "one", "two"));

        asRoot(
                new TrustCommand.Revoke("client", "one"),
                new TrustCommand.AddClient("3", "two", true, 1));
        assertThat(access().exports().get(0).audience().orElseThrow().clients())
                .containsExactly("two");

        asRoot(new TrustCommand.Revoke("client", "two"));
        assertThat(access().unused()).isTrue();
        assertThat(cluster.order(ROOT, export(VM, "hv", "two")).code())
                .isEqualTo(ErrorCode.NO_SUCH_ACCESS);
        cluster.restart();
        for (String key : List.of("1", "2", "3")) {
            assertThat(
                            cluster.order(ROOT, new TrustCommand.AddClient(key, "other", false, 1))
                                    .code())
                    .isEqualTo(ErrorCode.FORBIDDEN);
        }
    }

    @Test
    void aCodeThatOutlivedItsProjectAtALowerLevelGivesNothing() {
        Grant grant = grant(Role.PROJECT_USER, "gus", "green");
        Caller user = Caller.of("token", grant, "");
        cluster.state = MetaTransition.apply(cluster.state, invite("old", grant)).next();

        assertThat(cluster.order(user, redeem("old", user)).code())
                .isEqualTo(ErrorCode.NO_SUCH_PROJECT);
        asRoot(project("green"));
        assertThat(cluster.order(user, redeem("old", user)).code())
                .isEqualTo(ErrorCode.UNAUTHENTICATED);
    }

    @Test
    void aTokenWithTheIdOfAnotherIsRefusedAndEndsNoAttachment() {
        Caller holder = join("token", grant(Role.PROJECT_USER, "rita", "red"));
        cluster.order(holder, attach(VM, holder)).orThrow();
        Grant grant = grant(Role.PROJECT_USER, "ben", "blue");
        String id = Trust.idOf(holder.digest());
        Caller second = Caller.of(id + "f".repeat(64 - id.length()), grant, "");
        asRoot(invite("code", grant));

        MetaReply reply = cluster.order(second, redeem("code", second));

        assertThat(access().held()).hasSize(1);
        assertThat(reply.code()).isEqualTo(ErrorCode.CONFLICT);
    }

    @Test
    void aRefusalNamesNoCloneOfAnotherProject() {
        Caller tenant = join("token", grant(Role.PROJECT_USER, "rita", "red"));
        long snapshot =
                cluster.order(tenant, new SnapshotCommand.CreateSnapshot(VM, "s", 1, false)).id();
        asRoot(
                new SnapshotCommand.LayerSealed(VM, snapshot),
                TestRecords.cloneVolume(VM, snapshot, false, "secret", 1 << 20, 1),
                move(new VolumeId(2), "blue"));

        MetaReply refusal =
                cluster.order(tenant, new SnapshotCommand.DeleteSnapshot(VM, snapshot, 1));

        assertThat(refusal.code()).isEqualTo(ErrorCode.HAS_CLONES);
        assertThat(refusal.toString()).doesNotContain("secret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"PROJECT_ADMIN", "PLATFORM"})
    void noKindOfCommandLetsATenantTouchAnotherProjectsVolume(Role role) {
        serving(ROOT);
        Caller tenant = join("token", grant(role, "ben", "blue"));
        RandomCommands commands = new RandomCommands(new Random(1), 0);
        for (JsonSubTypes.Type kind : RandomCommands.kinds()) {
            for (int round = 0; round < Rounds.of(20, 3); round++) {
                MetaCommand command;
                try {
                    command = MetaCommandCodec.read(commands.next(kind));
                } catch (MirachException malformed) {
                    continue;
                }
                MetaState next =
                        Rights.apply(tenant, command, cluster.state, cluster.image()).next();
                assertThat(next.image().orElseThrow().volumesChangedSince(cluster.image()))
                        .as("%s", command)
                        .isEmpty();
            }
        }
    }

    @Test
    void onlyAProjectThatIsMadeAtLevelFourHasAnId() throws Exception {
        Project.QuotaChange change =
                new Project.QuotaChange(Optional.empty(), Optional.of(1L), Optional.empty());
        for (String name : List.of("red", "default", "green")) {
            asRoot(new VolumeCommand.SetProjectLimits(name, change, change.defaults()));
        }
        cluster.restart();

        assertThat(cluster.image().project("green").id()).isPresent();
        for (String name : List.of("red", "default")) {
            assertThat(Json.mapper().writeValueAsString(cluster.image().project(name)))
                    .doesNotContain("\"id\"");
        }
    }

    @Test
    void commandsOfLowerLevelsHaveNoNewField() {
        assertThat(MetaCommandCodec.describe(export(VM, "hv"))).doesNotContain("tenant");
        assertThat(
                        MetaCommandCodec.describe(
                                new TrustCommand.Secure(cluster.state.security().orElseThrow())))
                .doesNotContain("revoked");
    }

    private Caller platform(String project) {
        return join(
                "token of " + project,
                new Grant(
                        Role.PLATFORM,
                        project,
                        List.of(project),
                        List.of(),
                        1000,
                        Optional.empty(),
                        Optional.of(1000L),
                        Optional.empty()));
    }

    private Caller enrolledBy(Caller platform) {
        Caller gateway = enrolled("key", "hv");
        cluster.order(platform, enrol(gateway, platform.name())).orThrow();
        cluster.order(gateway, new NodeCommand.AddGateway(MetaFixtures.nvmeGateway("hv")))
                .orThrow();
        return gateway;
    }

    private ErrorCode codeOf(Caller caller, MetaCommand command) {
        return cluster.order(caller, command).code();
    }

    @Test
    void anEnrolledGatewayGetsNothingOfItsProjectWithoutAnOrder() {
        Caller red = platform("red");
        Caller gateway = enrolledBy(red);
        cluster.restart();

        assertThat(codeOf(gateway, attach(VM, gateway))).isEqualTo(ErrorCode.NO_SUCH_VOLUME);
        assertThat(gateway.mayRead(cluster.image(), cluster.image().volumes().get(VM))).isFalse();

        assertThat(codeOf(red, export(VM, "hv"))).isEqualTo(ErrorCode.OK);
        assertThat(codeOf(gateway, attach(VM, gateway))).isEqualTo(ErrorCode.OK);
    }

    @Test
    void nobodyOrdersAnotherProjectsVolumeAtAnEnrolledGateway() {
        Caller blue = platform("blue");
        enrolledBy(blue);
        Caller red = platform("red");

        for (MetaCommand order :
                List.of(
                        export(VM, "hv"),
                        orderHost(),
                        new AllOf(List.of(project("green"), orderHost())))) {
            assertThat(codeOf(ROOT, order)).isEqualTo(ErrorCode.CONFLICT);
            assertThat(codeOf(red, order)).isEqualTo(ErrorCode.NO_SUCH_GATEWAY);
            assertThat(codeOf(blue, order)).isEqualTo(ErrorCode.NO_SUCH_VOLUME);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anEnrolledGatewayLosesAVolumeThatMovesAlsoIfAnOperatorOrderedIt(boolean forHost) {
        Caller gateway = enrolledBy(platform("red"));
        asRoot(forHost ? orderHost() : export(VM, "hv"));
        cluster.order(
                        gateway,
                        forHost
                                ? MetaFixtures.takeOver(access(), "nqn.host", "hv")
                                : attach(VM, gateway))
                .orThrow();

        asRoot(move(VM, "blue"));

        assertThat(access().unused()).isTrue();
        assertThat(gateway.sees(cluster.image(), cluster.image().volumes().get(VM))).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"red", "blue"})
    void aGatewayThatIsConfinedToAProjectKeepsOnlyItsOrders(String project) {
        serving(ROOT);

        join("second", Grant.forOrdersOf(project, "hv"));

        assertThat(access().exports()).hasSize(project.equals("red") ? 1 : 0);
    }

    @Test
    void aBackupWorkerUsesAllVolumesButTakesNoTenantsOrders() {
        Grant asked =
                new GrantRequest(
                                Role.GATEWAY,
                                "hv",
                                List.of(),
                                List.of(),
                                OptionalLong.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.of(true))
                        .grantAt(0);
        Caller worker = join("key", asked);
        asRoot(new NodeCommand.AddGateway(MetaFixtures.gateway("hv")));

        Grant given = cluster.trust().ofGateway("hv").orElseThrow();
        assertThat(given.withProjects(given.projects()).runsBackups()).isTrue();
        assertThat(codeOf(platform("red"), export(VM, "hv"))).isEqualTo(ErrorCode.NO_SUCH_GATEWAY);
        assertThat(codeOf(worker, attach(VM, worker))).isEqualTo(ErrorCode.OK);
    }

    @Test
    void aPlatformEnrolsAndRemovesOnlyItsOwnGateways() {
        Caller red = platform("red");
        enrolledBy(platform("blue"));
        join("shared", grant(Role.GATEWAY, "shared", "red"));
        asRoot(new NodeCommand.AddGateway(MetaFixtures.gateway("shared")));

        assertThat(codeOf(red, enrol(enrolled("other", "other"), "blue")))
                .isEqualTo(ErrorCode.FORBIDDEN);
        for (String name : List.of("hv", "shared")) {
            assertThat(codeOf(red, new NodeCommand.RemoveGateway(name)))
                    .isEqualTo(ErrorCode.NO_SUCH_GATEWAY);
            assertThat(codeOf(red, new NodeCommand.EvictGateway(name, "")))
                    .isEqualTo(ErrorCode.NO_SUCH_GATEWAY);
        }
    }

    @Test
    void aKeyComesBackAfterItsPlatformHasRemovedItButNotAfterAnAdministrator() {
        Caller red = platform("red");
        Caller gateway = enrolledBy(red);

        cluster.order(red, new NodeCommand.RemoveGateway("hv")).orThrow();
        assertThat(codeOf(gateway, attach(VM, gateway))).isEqualTo(ErrorCode.UNAUTHENTICATED);
        enrolledBy(red);

        asRoot(new NodeCommand.RemoveGateway("hv"));
        assertThat(codeOf(red, enrol(gateway, "red"))).isEqualTo(ErrorCode.FORBIDDEN);
    }

    @Test
    void aProjectStaysWhileAGatewayTakesItsOrdersAndItsCodesGoWithIt() {
        Caller late = enrolled("late", "late");
        asRoot(
                enrol(enrolled("key", "hv"), "blue"),
                invite("code", Grant.forOrdersOf("blue", "late")));
        MetaCommand removal = new VolumeCommand.RemoveProject("blue");
        assertThat(codeOf(ROOT, removal)).isEqualTo(ErrorCode.CONFLICT);

        asRoot(new TrustCommand.Revoke("gateway", "hv"), removal);
        assertThat(codeOf(ROOT, enrol(enrolled("next", "next"), "blue")))
                .isEqualTo(ErrorCode.NO_SUCH_PROJECT);

        asRoot(project("blue"));
        assertThat(codeOf(late, redeem("code", late))).isEqualTo(ErrorCode.UNAUTHENTICATED);
    }

    @Test
    void aRenewedTokenKeepsItsAttachments() {
        Caller red = platform("red");
        cluster.order(red, attach(VM, red)).orThrow();
        cluster.settle();
        VolumeAccess before = access();

        cluster.order(red, new TrustCommand.Renew(red.digest(), 500)).orThrow();
        cluster.restart();

        assertThat(cluster.trust().ofToken(red.digest(), 1400)).isPresent();
        assertThat(access()).isEqualTo(before);
    }
}
