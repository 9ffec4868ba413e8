package io.mirach.server.metadata;

import static io.mirach.model.Attachment.Mode.READ_ONLY;
import static io.mirach.model.Attachment.Mode.READ_WRITE;
import static io.mirach.model.Attachment.Mode.SHARED;
import static io.mirach.server.TestRecords.exportOf;
import static io.mirach.server.metadata.Tenancy.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.Attachment;
import io.mirach.model.ChapSecret;
import io.mirach.model.Epoch;
import io.mirach.model.Gateway;
import io.mirach.model.HostOrder;
import io.mirach.model.HostSecrets;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class HostChangesTest {
    private static final VolumeId VM = new VolumeId(1);
    private static final String ONE = "nqn.one";
    private static final String TWO = "nqn.two";

    private final Tenancy cluster = new Tenancy();

    @BeforeEach
    void start() {
        succeed(Tenancy.project("red"), Tenancy.create("vm", "red"));
        for (String name : List.of("a", "b", "c")) {
            succeed(new NodeCommand.AddGateway(MetaFixtures.nvmeGateway(name)));
        }
    }

    private void succeed(MetaCommand... commands) {
        for (MetaCommand command : commands) {
            assertThat(outcome(command)).isEqualTo(ErrorCode.OK);
        }
        cluster.settle();
    }

    private ErrorCode outcome(MetaCommand command) {
        return cluster.log(MetaCommandCodec.decode(MetaCommandCodec.encodeNew(command))).code();
    }

    private VolumeAccess access() {
        return cluster.image().accessTo(VM);
    }

    private static MetaCommand order(String host, Attachment.Mode mode, String... gateways) {
        return MetaFixtures.orderHost(VM, host, mode, false, gateways);
    }

    private MetaCommand takeOver(String host, String gateway) {
        return MetaFixtures.takeOver(access(), host, gateway);
    }

    private HostOrder orderOf(String host) {
        return access().orderOf(host).orElseThrow();
    }

    @Test
    void aRepeatedOrderChangesNothingAndOneAfterAWithdrawalHasAnotherSubsystem() {
        MetaCommand order = order(ONE, READ_WRITE, "a");
        succeed(order);
        HostOrder first = orderOf(ONE);
        VolumeAccess before = access();

        succeed(order);
        assertThat(access()).isEqualTo(before);

        succeed(new HostCommand.Withdraw(VM, ONE), new HostCommand.Withdraw(VM, ONE), order);
        assertThat(orderOf(ONE).subsystem()).isNotEqualTo(first.subsystem());
    }

    @Test
    void twoHostsAtOneGatewayHaveTwoEpochsAndEitherIsFencedAlone() {
        succeed(order(ONE, SHARED, "a"), order(TWO, SHARED, "a"));
        succeed(takeOver(ONE, "a"), takeOver(TWO, "a"));
        Optional<Attachment> second = access().heldFor(TWO);

        cluster.order(ROOT, new HostCommand.Withdraw(VM, ONE)).orThrow();

        assertThat(access().admitted()).isFalse();
        assertThat(access().held()).containsExactly(second.orElseThrow());
        succeed(new HostCommand.Withdraw(VM, TWO));
        assertThat(access().unused()).isTrue();
    }

    @Test
    void hostsConflictWithEachOtherAndWithNbdAlsoAtTheSameGateway() {
        succeed(order(ONE, READ_WRITE, "a"));

        assertThat(
                        List.of(
                                outcome(order(TWO, READ_ONLY, "a")),
                                outcome(order(ONE, READ_ONLY, "a")),
                                outcome(MetaFixtures.attach(1, "a", "proof")),
                                outcome(
                                        new AccessCommand.SetExport(
                                                exportOf(VM, "a", READ_WRITE, 0),
                                                false,
                                                1000,
                                                List.of())),
                                outcome(new VolumeCommand.RenameVolume(VM, "other"))))
                .containsOnly(ErrorCode.VOLUME_IN_USE);

        succeed(new HostCommand.Withdraw(VM, ONE), MetaFixtures.attach(1, "a", "proof"));
        assertThat(outcome(order(ONE, SHARED, "a"))).isEqualTo(ErrorCode.VOLUME_IN_USE);
    }

    @Test
    void forceWithdrawsTheOrderThatIsInTheWay() {
        succeed(order(ONE, READ_WRITE, "a", "b"));
        succeed(takeOver(ONE, "a"));
        MetaCommand late = takeOver(ONE, "b");

        succeed(Tenancy.export(VM, "c"));
        assertThat(access().hosts()).isEmpty();
        assertThat(access().held()).isEmpty();
        assertThat(outcome(late)).isEqualTo(ErrorCode.NOT_ATTACHED);

        succeed(MetaFixtures.orderHost(VM, TWO, READ_WRITE, true, "a"));
        assertThat(access().exports()).isEmpty();
    }

    @Test
    void aTakeoverReplacesOnlyTheEpochThatItNamesAndLeavesTheOrder() {
        succeed(order(ONE, READ_WRITE, "a", "b"));
        MetaCommand first = takeOver(ONE, "a");
        succeed(first);
        MetaCommand lateResumption = takeOver(ONE, "a");

        succeed(takeOver(ONE, "b"));

        assertThat(access().held().map(Attachment::gateway)).containsExactly("b");
        assertThat(orderOf(ONE).gateways()).containsExactly("a", "b");
        assertThat(outcome(first)).isEqualTo(ErrorCode.CONFLICT);
        assertThat(outcome(lateResumption)).isEqualTo(ErrorCode.CONFLICT);
        assertThat(outcome(takeOver(ONE, "c"))).isEqualTo(ErrorCode.NOT_ATTACHED);
    }

    @Test
    void aGatewayThatStaysKeepsItsKindOfIdsAndOneThatGoesIsFenced() {
        succeed(order(ONE, READ_WRITE, "a", "b"));
        succeed(takeOver(ONE, "a"));
        HostOrder before = orderOf(ONE);

        succeed(order(ONE, READ_WRITE, "b", "c"));

        assertThat(before.paths())
                .containsExactly(new HostOrder.Path("a", false), new HostOrder.Path("b", true));
        assertThat(orderOf(ONE).paths())
                .containsExactly(new HostOrder.Path("b", true), new HostOrder.Path("c", false));
        assertThat(orderOf(ONE).subsystem()).isEqualTo(before.subsystem());
        assertThat(access().held()).isEmpty();
    }

    @Test
    void anEvictedGatewayTakesItsPathAlongAndTheLastOneTheOrder() {
        succeed(order(ONE, READ_WRITE, "a", "b"));
        succeed(takeOver(ONE, "a"));
        assertThat(outcome(new NodeCommand.RemoveGateway("b"))).isEqualTo(ErrorCode.CONFLICT);

        succeed(new NodeCommand.EvictGateway("a", "gone"));
        assertThat(orderOf(ONE).gateways()).containsExactly("b");
        assertThat(access().held()).isEmpty();

        succeed(new NodeCommand.EvictGateway("b", "gone"));
        assertThat(access().hosts()).isEmpty();
    }

    @Test
    void whatAGatewayDoesWithItsOwnAttachmentLeavesThoseForHostsAlone() {
        succeed(order(ONE, SHARED, "a"));
        succeed(takeOver(ONE, "a"));
        Epoch forHost = access().heldFor(ONE).orElseThrow().epoch();

        succeed(
                new AccessCommand.Attach(VM, SHARED, "a", "host", "proof", false, 0, List.of(), 0),
                new AccessCommand.Revoke(VM, "a", "evicted"));

        assertThat(access().held().map(Attachment::epoch)).containsExactly(forHost);
    }

    @Test
    void aGatewayMustServeNvmeWhereTheHostMayConnect() {
        succeed(
                new NodeCommand.AddGateway(MetaFixtures.gateway("nbd")),
                new NodeCommand.AddGateway(
                        new Gateway(
                                "far", "h", List.of(), List.of("nvme+plain://192.0.2.1:4420"))));

        assertThat(outcome(order(ONE, SHARED, "a", "nbd"))).isEqualTo(ErrorCode.CONFLICT);
        assertThat(outcome(order(ONE, SHARED, "far"))).isEqualTo(ErrorCode.CONFLICT);
        assertThat(outcome(order(ONE, SHARED, "none"))).isEqualTo(ErrorCode.NO_SUCH_GATEWAY);
    }

    @Test
    void ordersAreStored() {
        succeed(order(ONE, READ_WRITE, "a", "b"));
        succeed(takeOver(ONE, "a"));
        VolumeAccess before = access();

        cluster.restart();

        assertThat(access()).isEqualTo(before);
    }

    @Test
    void recordsWithoutHostsKeepTheirBytes() {
        succeed(MetaFixtures.attach(1, "a", "proof"));

        assertThat(
                        Json.mapper()
                                .valueToTree(List.of(access(), MetaFixtures.gateway("a")))
                                .toString())
                .doesNotContain("hosts", "nqn", "nvme");
    }

    private static MetaCommand orderWith(HostSecrets secrets) {
        return new HostCommand.OrderWithSecrets(
                (HostCommand.Order) order(ONE, READ_WRITE, "a"), StoredHostSecrets.of(secrets));
    }

    @Test
    void secretsStayBesideTheMapAndLastAsLongAsTheirOrder() {
        HostSecrets secrets =
                new HostSecrets(ChapSecret.random(), Optional.of(ChapSecret.random()));
        succeed(order(ONE, READ_WRITE, "a"));
        succeed(takeOver(ONE, "a"));
        succeed(orderWith(secrets));
        assertThat(access().heldFor(ONE)).as("fenced by the new secret").isEmpty();
        succeed(takeOver(ONE, "a"));
        VolumeAccess secured = access();

        succeed(orderWith(secrets), order(ONE, READ_WRITE, "a"));
        assertThat(access()).isEqualTo(secured);
        assertThat(cluster.state.hostSecrets().values())
                .containsExactly(StoredHostSecrets.of(secrets));
        assertThat(
                        List.of(
                                Json.mapper().valueToTree(cluster.image()).toString(),
                                orderWith(secrets).described(),
                                orderWith(secrets).toString()))
                .noneMatch(text -> text.contains("DHHC"));

        succeed(MetaFixtures.orderHost(VM, TWO, READ_WRITE, true, "b"));
        assertThat(cluster.state.hostSecrets()).isEmpty();
    }

    @Test
    void aSecretThatIsLeftOutStays() {
        HostSecrets both = new HostSecrets(ChapSecret.random(), Optional.of(ChapSecret.random()));
        succeed(orderWith(both));
        VolumeAccess secured = access();
        succeed(orderWith(new HostSecrets(both.host(), Optional.empty())));
        assertThat(access()).isEqualTo(secured);

        succeed(MetaFixtures.orderHost(VM, ONE, SHARED, true, "a"));
        assertThat(access().orderOf(ONE).orElseThrow().secretsVersion()).isPresent();
        assertThat(cluster.state.hostSecrets().values())
                .containsExactly(StoredHostSecrets.of(both));
    }

    @Test
    void aTenantPassesToAnotherGatewayOnlySecretsThatItKnows() {
        HostSecrets secrets = new HostSecrets(ChapSecret.random(), Optional.empty());
        succeed(orderWith(secrets));
        HostCommand.Order wider = (HostCommand.Order) order(ONE, READ_WRITE, "a", "b");

        assertThatThrownBy(() -> asTenant(wider))
                .isInstanceOf(MirachException.class)
                .hasMessageContaining("secret");
        assertThat(asTenant(order(ONE, READ_WRITE, "a"))).isEqualTo(ErrorCode.OK);
        assertThat(asTenant(new HostCommand.OrderWithSecrets(wider, StoredHostSecrets.of(secrets))))
                .isEqualTo(ErrorCode.OK);
    }

    private ErrorCode asTenant(MetaCommand command) {
        Caller tenant = Caller.of("digest", Tenancy.grant(Role.PLATFORM, "cloud", "red"), "");
        return Confinement.apply(tenant, command, cluster.state, cluster.image()).reply().code();
    }
}
