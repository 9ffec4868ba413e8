package io.mirach.server.cluster;

import static io.mirach.server.TestRecords.grantOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.client.routing.ClusterRouting;
import io.mirach.client.routing.RoutingConfig;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.Attachment;
import io.mirach.model.Audience;
import io.mirach.model.ChapSecret;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Epoch;
import io.mirach.model.Export;
import io.mirach.model.HostOrder;
import io.mirach.model.HostSecrets;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.AttachRequest;
import io.mirach.protocol.cluster.Complaint;
import io.mirach.protocol.cluster.DetachRequest;
import io.mirach.protocol.cluster.GetHostSecrets;
import io.mirach.protocol.cluster.GetMap;
import io.mirach.protocol.cluster.MapScope;
import io.mirach.protocol.cluster.ReservationChange;
import io.mirach.protocol.cluster.Reserve;
import io.mirach.protocol.cluster.TakeOver;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.AccessCommand;
import io.mirach.server.metadata.AllOf;
import io.mirach.server.metadata.CheckedOrder;
import io.mirach.server.metadata.DirectMetaLog;
import io.mirach.server.metadata.HostCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.metadata.StoredHostSecrets;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.transport.RequestHandler;
import io.mirach.server.transport.WaitingReply;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the meta leader logs and notes of native requests. */
class NativeRightsTest {
    private static final VolumeId VM = new VolumeId(1);
    private static final Grant GRANT = grantOf(Role.GATEWAY, "hv", List.of(), List.of(), 0);
    private static final Caller GATEWAY = Caller.of("key", GRANT, "");

    private final EventLoops loops = EventLoops.start("test", 1);
    private final NodeConnections connections =
            new NodeConnections(loops, TransportConfig.DEFAULT, "test", Optional::empty);
    private final DirectMetaLog log =
            new DirectMetaLog(
                    MetaFixtures.secured(ClusterLevel.OLDEST_SERVING, false), this::reached);
    private final ClusterMap map = new ClusterMap(log.state().image().orElseThrow(), loops.next());
    private final MetaGroup meta =
            new MetaGroup(
                    () -> Optional.of(log),
                    new ClusterRouting(
                            map::image, connections, loops.next(), RoutingConfig.DEFAULT));
    private final List<String> noted = new ArrayList<>();
    private final NodeObservations seen = new NodeObservations(() -> 0, () -> 3);
    private final Map<Opcode, RequestHandler> handlers =
            new ClusterService(
                            MetaFixtures.node(1),
                            map,
                            meta,
                            seen,
                            new AttachmentTerms(Duration.ofSeconds(30), () -> 0),
                            Clock.systemUTC())
                    .handlers((caller, action, code) -> noted.add(action));
    private final Map<String, List<PlacementGroupId>> accused = new HashMap<>();

    private void reached(MetaState state) {
        meta.reached(state, 0);
        map.publish(state.image().orElseThrow());
    }

    @BeforeEach
    void start() {
        handlers.putAll(
                new Complaints(
                                map,
                                meta,
                                seen.ranks(),
                                (gateway, node, groups) -> accused.put(node.name(), groups))
                        .handlers((caller, action, code) -> noted.add(action)));
        log.log(MetaFixtures.create("vm")).orThrow();
        log.log(new VolumeCommand.VolumeOpened(VM)).orThrow();
        log.log(new TrustCommand.AddToken("key", GRANT, 1)).orThrow();
        log.logged.clear();
    }

    @AfterEach
    void end() {
        connections.close();
        loops.close();
    }

    private ErrorCode ask(Caller caller, Opcode opcode, Object request) {
        try {
            handlers.get(opcode)
                    .handle(caller, JsonBody.encode(request, ByteBufAllocator.DEFAULT))
                    .join()
                    .release();
            return ErrorCode.OK;
        } catch (MirachException | CompletionException e) {
            return FutureFailure.named(e).code();
        }
    }

    @Test
    void aDetachOfAnEpochToComeIsNotLogged() {
        assertThat(ask(GATEWAY, Opcode.DETACH, new DetachRequest(VM, new Epoch(1), "guess")))
                .isEqualTo(ErrorCode.OK);
        assertThat(log.logged).isEmpty();
    }

    @Test
    void refusalsAreNoted() {
        log.log(MetaFixtures.attach(1, "other", "proof")).orThrow();

        assertThat(ask(GATEWAY, Opcode.DETACH, new DetachRequest(VM, new Epoch(1), "guess")))
                .isEqualTo(ErrorCode.NOT_ATTACHED);
        assertThat(ask(GATEWAY, Opcode.ATTACH, attachAs("hv"))).isEqualTo(ErrorCode.NO_SUCH_VOLUME);
        assertThat(ask(GATEWAY, Opcode.ATTACH, attachAs("other"))).isEqualTo(ErrorCode.FORBIDDEN);

        assertThat(noted)
                .containsExactly(
                        "DETACH " + new Epoch(1) + " of " + VM, "ATTACH vm", "ATTACH other");
    }

    @Test
    void aGatewayTakesOverOnlyInItsOwnName() {
        assertThat(ask(GATEWAY, Opcode.TAKE_OVER, takeOverAs("other")))
                .isEqualTo(ErrorCode.FORBIDDEN);
        assertThat(log.logged).isEmpty();
    }

    @Test
    void aGatewayComplainsOnlyInItsOwnName() {
        assertThat(
                        ask(
                                GATEWAY,
                                Opcode.COMPLAIN,
                                new Complaint(
                                        "other", List.of(MetaFixtures.node(1).nativeAddress()))))
                .isEqualTo(ErrorCode.FORBIDDEN);
        assertThat(accused).isEmpty();
    }

    @Test
    void aComplaintCountsOnlyForTheGroupsOfItsGatewaysVolumes() {
        log.log(MetaFixtures.attach(VM.value(), "gw", "proof")).orThrow();

        complain("gw", 1);
        complain("new", 2);

        assertThat(accused)
                .isEqualTo(
                        Map.of(
                                "node-1",
                                map.image().volumes().get(VM).slots().stream()
                                        .distinct()
                                        .sorted()
                                        .toList(),
                                "node-2",
                                List.of()));
    }

    private void complain(String gateway, int node) {
        Complaint complaint =
                new Complaint(gateway, List.of(MetaFixtures.node(node).nativeAddress()));
        handlers.get(Opcode.COMPLAIN)
                .handle(Caller.anyone(""), JsonBody.encode(complaint, ByteBufAllocator.DEFAULT));
    }

    @Test
    void aGatewayReservesOnlyInItsOwnName() {
        ReservationChange clear =
                new ReservationChange(
                        ReservationChange.Action.CLEAR,
                        new UUID(0, 1),
                        Optional.of(1L),
                        0,
                        Optional.empty());
        assertThat(ask(GATEWAY, Opcode.RESERVE, new Reserve(VM, new Epoch(1), "other", 0, clear)))
                .isEqualTo(ErrorCode.FORBIDDEN);
        assertThat(log.logged).isEmpty();
    }

    @Test
    void onlyTheGatewaysOfAnOrderGetItsSecrets() {
        log.log(new NodeCommand.AddGateway(MetaFixtures.nvmeGateway("other"))).orThrow();
        HostCommand plain =
                MetaFixtures.orderHost(VM, "nqn.host", Attachment.Mode.READ_WRITE, false, "other");
        log.log(
                        new HostCommand.OrderWithSecrets(
                                (HostCommand.Order) plain,
                                StoredHostSecrets.of(
                                        new HostSecrets(ChapSecret.random(), Optional.empty()))))
                .orThrow();
        HostOrder order = map.image().accessTo(VM).hosts().get(0);
        Function<String, GetHostSecrets> as =
                name ->
                        new GetHostSecrets(
                                VM, order.subsystem(), order.secretsVersion().orElseThrow(), name);
        Caller other = new Caller(Role.GATEWAY, "other", List.of(), "its key", "");

        assertThat(ask(other, Opcode.GET_HOST_SECRETS, as.apply("other"))).isEqualTo(ErrorCode.OK);
        assertThat(ask(GATEWAY, Opcode.GET_HOST_SECRETS, as.apply("other")))
                .isEqualTo(ErrorCode.FORBIDDEN);
        assertThat(ask(GATEWAY, Opcode.GET_HOST_SECRETS, as.apply("hv")))
                .isEqualTo(ErrorCode.NOT_ATTACHED);
    }

    @Test
    void aGatewayThatKnowsNoSecretsTakesNothingOver() {
        assertThat(ask(GATEWAY, Opcode.TAKE_OVER, takeOverAs("hv"))).isEqualTo(ErrorCode.CONFLICT);
        assertThat(log.logged).isEmpty();
    }

    private static TakeOver takeOverAs(String gateway) {
        return new TakeOver(
                VM,
                new UUID(1, 2),
                Optional.empty(),
                gateway,
                "host",
                "secret",
                Optional.empty(),
                OptionalInt.empty());
    }

    private static AttachRequest attachAs(String holder) {
        return new AttachRequest(
                "vm",
                Attachment.Mode.READ_WRITE,
                holder,
                "host",
                "secret",
                false,
                0,
                ClusterLevel.TOLD,
                Optional.empty(),
                Optional.empty());
    }

    @Test
    void aChangeWithoutAKeyIsRecordedAndInNobodyElsesName() {
        Caller anyone = Caller.anyone("10.0.0.9");
        MetaCommand change = MetaFixtures.create("other");
        MetaCommand asRoot =
                new AllOf(List.of(CheckedOrder.by(Caller.local("root", ""), "", change, 1)));

        assertThat(ask(anyone, Opcode.META_CHANGE, asRoot)).isEqualTo(ErrorCode.FORBIDDEN);
        assertThat(ask(anyone, Opcode.META_CHANGE, change)).isEqualTo(ErrorCode.OK);

        assertThat(noted).containsExactly("META_CHANGE");
        assertThat(log.state().audit().after(0))
                .extracting(record -> record.event().address())
                .containsExactly("10.0.0.9");
    }

    @Test
    void anExportWithAllowedClientsTakesAKey() {
        var export =
                new Export(
                        VM,
                        "hv",
                        Attachment.Mode.READ_WRITE,
                        0,
                        Optional.of(new Audience(Optional.empty(), List.of("client"))),
                        Optional.empty());
        var order = new AccessCommand.SetExport(export, false, 0, List.of());

        for (MetaCommand change : List.of(order, new AccessCommand.SetExportKeepingMode(order))) {
            assertThat(ask(Caller.anyone("10.0.0.9"), Opcode.META_CHANGE, change))
                    .isEqualTo(ErrorCode.FORBIDDEN);
        }
        assertThat(log.logged).isEmpty();
    }

    @Test
    void aRevokedGatewayLosesItsVolumes() {
        log.log(MetaFixtures.attach(1, "hv", "proof")).orThrow();

        meta.order(Caller.local("root", ""), "revoke", new TrustCommand.Revoke("gateway", "hv"), 1)
                .join()
                .orThrow();

        assertThat(map.image().accessTo(VM).held()).isEmpty();
        assertThat(log.state().security().orElseThrow().revoked()).containsOnlyKeys("key");
    }

    @Test
    void anAbandonedRequestStopsWaitingAndItsOrderStands() {
        abandon(
                Opcode.GET_MAP,
                new GetMap(
                        map.image().version(),
                        60_000,
                        false,
                        MapScope.TOPOLOGY,
                        Optional.empty(),
                        Optional.empty()));
        abandon(Opcode.ATTACH, attachAs("hv"));
        assertThat(map.image().accessTo(VM).held()).hasSize(1);
        abandon(Opcode.DETACH, new DetachRequest(VM, new Epoch(1), "secret"));
        assertThat(map.image().accessTo(VM).held()).isEmpty();
    }

    private void abandon(Opcode opcode, Object request) {
        ByteBuf body = JsonBody.encode(request, ByteBufAllocator.DEFAULT);
        WaitingReply reply = (WaitingReply) handlers.get(opcode).handle(Caller.anyone(""), body);
        assertThat(reply).isNotDone();
        reply.abandon();
        assertThat(reply.handle((none, failure) -> FutureFailure.named(failure).code()))
                .isCompletedWithValue(ErrorCode.UNKNOWN_OUTCOME);
    }
}
