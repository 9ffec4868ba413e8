package io.mirach.server.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.Epoch;
import io.mirach.model.Gateway;
import io.mirach.model.StorageNode;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.AttachReply;
import io.mirach.protocol.cluster.AttachRequest;
import io.mirach.protocol.cluster.Complaint;
import io.mirach.protocol.cluster.DetachRequest;
import io.mirach.protocol.cluster.GetMap;
import io.mirach.protocol.cluster.MapUpdate;
import io.mirach.protocol.cluster.RegisterGateway;
import io.mirach.protocol.cluster.RenewAttachments;
import io.mirach.protocol.cluster.Renewal;
import io.mirach.protocol.cluster.Stalls;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.observation.HeartbeatReply;
import io.mirach.server.cluster.observation.NewsOfNodes;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.AccessCommand;
import io.mirach.server.metadata.AuditCommand;
import io.mirach.server.metadata.CheckedOrder;
import io.mirach.server.metadata.CommandParts;
import io.mirach.server.metadata.KeyCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaCommandCodec;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.metadata.ReplayOnly;
import io.mirach.server.metadata.SealCommand;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.transport.RequestHandler;
import io.mirach.server.transport.WaitingReply;
import io.mirach.tls.Authenticator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Clock;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Answers the native requests about the cluster as a whole. Any node that has the whole map tells
 * of it; all else is the meta leader's. Thread-safe; never blocks.
 */
public final class ClusterService {

    private static final int MAX_NAME_CHARS = 255;

    private final StorageNode self;
    private final ClusterMap map;
    private final MetaGroup meta;
    private final NodeObservations observations;
    private final AttachmentTerms terms;
    private final Clock clock;
    private final Upgrade upgrade;
    private final NewsOfNodes news;
    private final Resumptions resumptions;
    private final AttachmentWaits waits;

    public ClusterService(
            StorageNode self,
            ClusterMap map,
            MetaGroup meta,
            NodeObservations observations,
            AttachmentTerms terms,
            Clock clock) {
        this.self = self;
        this.map = map;
        this.meta = meta;
        this.observations = observations;
        this.terms = terms;
        this.resumptions = new Resumptions(observations.gatewayRuns(), terms);
        this.waits = new AttachmentWaits(map);
        this.clock = clock;
        this.news = new NewsOfNodes(observations, clock::millis);
        this.upgrade = new Upgrade(map, meta, observations, terms);
    }

    public Upgrade upgrade() {
        return upgrade;
    }

    /**
     * The opcodes that this service answers.
     *
     * @param refusals hears of requests that are turned away before the log
     */
    public Map<Opcode, RequestHandler> handlers(Authenticator.Refusals refusals) {
        Map<Opcode, RequestHandler> handlers = new EnumMap<>(Opcode.class);
        handlers.put(
                Opcode.GET_MAP,
                WaitingReply.ofJson(
                        GetMap.class, (caller, request, reply) -> getMap(caller, request, reply)));
        handlers.put(
                Opcode.GET_HEADS,
                RequestHandler.ofJson(
                        VolumeHeads.Query.class,
                        (caller, query) -> VolumeHeads.answer(map, query)));
        handlers.put(
                Opcode.ATTACH,
                WaitingReply.ofJson(
                        AttachRequest.class,
                        (caller, request, reply) -> attach(caller, request, refusals, reply)));
        handlers.put(Opcode.LEADS_META, (caller, body) -> meta.answerLeads(body));
        handlers.putAll(new Takeovers(map, meta, resumptions, upgrade, clock).handlers(refusals));
        handlers.put(Opcode.ARRIVE, new Arrivals(map, meta, clock).handler(refusals));
        handlers.put(
                Opcode.DETACH,
                WaitingReply.ofJson(
                        DetachRequest.class,
                        (caller, request, reply) -> detach(caller, request, refusals, reply)));
        handlers.put(
                Opcode.RENEW_ATTACHMENTS,
                RequestHandler.ofJson(
                        RenewAttachments.class,
                        (caller, request) -> renew(caller, request, refusals)));
        handlers.put(
                Opcode.REGISTER_GATEWAY,
                RequestHandler.ofJson(
                        RegisterGateway.class,
                        (caller, request) -> register(caller, request, refusals)));
        handlers.put(
                Opcode.HEARTBEAT,
                (caller, body) ->
                        heartbeat(readHeartbeat(body))
                                .thenApply(
                                        reply -> JsonBody.encode(reply, ByteBufAllocator.DEFAULT)));
        handlers.put(
                Opcode.META_CHANGE,
                RequestHandler.ofJson(
                        JsonNode.class, (caller, request) -> change(caller, request, refusals)));
        return handlers;
    }

    /** A stranger in a cluster that is still open must not get access that outlasts its closing. */
    private CompletableFuture<MetaReply> change(
            Caller caller, JsonNode message, Authenticator.Refusals refusals) {
        MetaCommand command = MetaCommandCodec.read(message);
        if (caller.role() == Role.NODE) {
            return meta.propose(command);
        }
        if (CommandParts.of(command, MetaCommand.class).stream()
                .anyMatch(ClusterService::takesKey)) {
            refusals.refused(caller, Opcode.META_CHANGE.name(), ErrorCode.FORBIDDEN);
            throw new MirachException(ErrorCode.FORBIDDEN, "this change takes a node's key");
        }
        return orders(caller, Opcode.META_CHANGE).apply(command);
    }

    private static boolean takesKey(MetaCommand command) {
        return (command instanceof AccessCommand.SetExport set
                        && set.export().audience().isPresent())
                || command instanceof TrustCommand
                || command instanceof SealCommand
                || command instanceof AuditCommand
                || command instanceof ReplayOnly
                || command instanceof KeyCommand
                || command instanceof CheckedOrder;
    }

    private CompletableFuture<MapUpdate> getMap(Caller caller, GetMap request, WaitingReply reply) {
        return (request.newest() ? meta.ready() : CompletableFuture.completedFuture(null))
                .thenCompose(ready -> reply.whileWanted(map.poll(caller, request)))
                .thenApply(answer -> unlessRevoked(caller, answer));
    }

    /**
     * Its connection is cut a moment after the entry. It asks again, and learns the reason then.
     */
    private <T> T unlessRevoked(Caller caller, T answer) {
        if (!caller.isUnchecked()
                && meta.state()
                        .security()
                        .filter(known -> !known.trust().grants().containsKey(caller.digest()))
                        .isPresent()) {
            throw new MirachException(
                    ErrorCode.NOT_READY, "this node does not know this credential");
        }
        return answer;
    }

    /** Logs changes in somebody's name; see {@link MetaGroup#order}. */
    public interface Orders extends Function<MetaCommand, CompletableFuture<MetaReply>> {}

    private Orders orders(Caller caller, Opcode action) {
        return command -> meta.order(caller, action.name(), command, clock.millis());
    }

    // ---- attachments ----

    private CompletableFuture<AttachReply> attach(
            Caller caller,
            AttachRequest request,
            Authenticator.Refusals refusals,
            WaitingReply reply) {
        AttachRights rights = new AttachRights(caller, Opcode.ATTACH, refusals);
        requireName("gateway", request.gateway());
        requireName("host", request.host());
        if (request.ownerSecret().isEmpty()) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "an attachment needs an owner's secret");
        }
        if (request.migrationWindowMs() < 0) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "a migration window must not be negative");
        }
        return meta.ready()
                .thenCompose(
                        ready -> {
                            rights.requireHolder(request.gateway());
                            upgrade.admit(request.gateway(), request.level());
                            ClusterImage image = map.image();
                            Volume volume = rights.requireVolume(image, request.volume());
                            AccessCommand.Attach attach =
                                    new AccessCommand.Attach(
                                            volume.id(),
                                            request.mode(),
                                            request.gateway(),
                                            request.host(),
                                            Resumptions.proof(
                                                    request.ownerSecret(), request.place()),
                                            request.force(),
                                            request.migrationWindowMs(),
                                            resumptions.over(request, image.accessTo(volume.id())),
                                            clock.millis());
                            rights.requireAttach(image, volume, attach);
                            MappedSnapshots.refuseWriter(volume, request.mode());
                            if (request.keyTag().orElse(VolumeKey.NO_TAG)
                                    != VolumeKey.tag(VolumeKey.of(volume))) {
                                throw new MirachException(
                                        ErrorCode.NO_SUCH_KEY,
                                        "this client lacks the data key of volume "
                                                + volume.name());
                            }
                            return orders(caller, Opcode.ATTACH)
                                    .apply(attach)
                                    .thenApply(logged -> new Epoch(logged.orThrow().id()))
                                    .thenCompose(epoch -> waits.settled(volume.id(), epoch, reply));
                        });
    }

    /** Those of a volume that were not renewed in time, as of now. */
    public List<Epoch> expired(VolumeId volume) {
        return terms.expired(map.image().accessTo(volume));
    }

    private CompletableFuture<Void> detach(
            Caller caller,
            DetachRequest request,
            Authenticator.Refusals refusals,
            WaitingReply reply) {
        AttachRights rights = new AttachRights(caller, Opcode.DETACH, refusals);
        String proof = Sha256.ofText(request.ownerSecret());
        return meta.ready()
                .thenCompose(
                        ready -> {
                            Optional<Attachment> known =
                                    map.image()
                                            .accessTo(request.volume())
                                            .attachment(request.epoch());
                            // Not logged: the epoch may be drawn for another holder by then.
                            if (known.isEmpty()) {
                                return CompletableFuture.completedFuture(null);
                            }
                            rights.requireOwner(known.get(), proof);
                            return release(
                                    orders(caller, Opcode.DETACH),
                                    request.volume(),
                                    request.epoch(),
                                    reply::whileWanted);
                        });
    }

    /** Ends an attachment, and completes once no placement group admits it any longer. */
    public CompletableFuture<Void> release(Orders orders, VolumeId volume, Epoch epoch) {
        return release(orders, volume, epoch, wait -> wait);
    }

    private CompletableFuture<Void> release(
            Orders orders,
            VolumeId volume,
            Epoch epoch,
            UnaryOperator<CompletableFuture<ClusterImage>> limited) {
        return orders.apply(new AccessCommand.Release(volume, epoch))
                .thenApply(MetaReply::orThrow)
                .thenCompose(
                        reply -> limited.apply(waits.gone(volume, a -> a.epoch().equals(epoch))))
                .thenApply(image -> null);
    }

    /**
     * Takes a volume, and the order to offer it, from a gateway; completes once no placement group
     * admits it any longer.
     */
    public CompletableFuture<Void> revoke(
            Orders orders, VolumeId volume, String gateway, String reason) {
        return orders.apply(new AccessCommand.Revoke(volume, gateway, reason))
                .thenApply(MetaReply::orThrow)
                .thenCompose(reply -> waits.gone(volume, a -> a.isOf(gateway)))
                .thenApply(image -> null);
    }

    private CompletableFuture<Renewal> renew(
            Caller caller, RenewAttachments request, Authenticator.Refusals refusals) {
        new AttachRights(caller, Opcode.RENEW_ATTACHMENTS, refusals)
                .requireHolder(request.gateway());
        // Only a leader whose map is complete may say that something is over.
        return meta.ready().thenApply(ready -> unlessRevoked(caller, renewed(caller, request)));
    }

    private Renewal renewed(Caller caller, RenewAttachments request) {
        upgrade.admitRenewal(request.gateway(), request.level());
        ClusterImage image = map.image();
        String proof = Sha256.ofText(request.ownerSecret());
        List<Epoch> held = new ArrayList<>();
        Map<Epoch, String> ended = new HashMap<>();
        for (RenewAttachments.Held each : request.attachments()) {
            Optional<Attachment> attachment =
                    image.accessTo(each.volume())
                            .attachment(each.epoch())
                            .filter(a -> a.gateway().equals(request.gateway()))
                            .filter(a -> caller.mayUse(image, a))
                            .filter(a -> Resumptions.isOwner(a, proof));
            if (attachment.filter(Attachment::held).isPresent()) {
                held.add(each.epoch());
            } else {
                ended.put(
                        each.epoch(),
                        image.accessTo(each.volume()).takenBecause(each.epoch()).orElse(""));
            }
        }
        terms.renewed(held);
        return new Renewal(terms.termMs(), ended);
    }

    /** The volume of that name; NO_SUCH_VOLUME otherwise. */
    public static Volume requireVolume(ClusterImage image, String name) {
        return image.volumeNamed(name).orElseThrow(() -> noSuchVolume(name));
    }

    static MirachException noSuchVolume(String name) {
        return new MirachException(ErrorCode.NO_SUCH_VOLUME, "there is no volume '" + name + "'")
                .withRemedy("mirach volume ls");
    }

    private static void requireName(String what, String name) {
        if (name.isEmpty() || name.length() > MAX_NAME_CHARS) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    what + ": a name has 1 to " + MAX_NAME_CHARS + " characters");
        }
    }

    // ---- signs of life ----

    private CompletableFuture<Void> register(
            Caller caller, RegisterGateway request, Authenticator.Refusals refusals) {
        Gateway gateway = request.gateway();
        new AttachRights(caller, Opcode.REGISTER_GATEWAY, refusals).requireHolder(gateway.name());
        requireName("gateway", gateway.name());
        requireLeader();
        upgrade.admit(gateway.name(), request.level());
        if (!map.image().gateways().containsKey(gateway.name())) {
            observations.gatewayRuns().forget(gateway.name());
        }
        if (!request.run()
                .map(run -> observations.gatewayRuns().heard(gateway, run))
                .orElse(true)) {
            // Clients must not be sent to the addresses of a copy.
            return CompletableFuture.completedFuture(null);
        }
        observations.heardGateway(request);
        observations
                .ranks()
                .heard(
                        new Complaint(
                                gateway.name(),
                                request.stalls().map(Stalls::unreachable).orElse(List.of())),
                        map.image());
        if (gateway.equals(map.image().gateways().get(gateway.name()))) {
            return CompletableFuture.completedFuture(null);
        }
        return orders(caller, Opcode.REGISTER_GATEWAY)
                .apply(new NodeCommand.AddGateway(gateway))
                .thenApply(MetaReply::orThrow)
                .thenApply(reply -> null);
    }

    /** Those of releases before 0.6.0 lack fields, and are refused for their level. */
    private NodeHeartbeat readHeartbeat(ByteBuf body) {
        try {
            return JsonBody.decode(body.retainedDuplicate(), NodeHeartbeat.class);
        } catch (MirachException unreadable) {
            NodeHeartbeat.Sender sender =
                    JsonBody.decode(body.retainedDuplicate(), NodeHeartbeat.Sender.class);
            requireLeader();
            upgrade.admitNode(
                    sender.node().name(),
                    sender.levels().map(NodeHeartbeat.Levels::newest).orElse(0));
            throw unreadable;
        } finally {
            body.release();
        }
    }

    CompletableFuture<HeartbeatReply> heartbeat(NodeHeartbeat heartbeat) {
        requireLeader();
        String node = heartbeat.node().name();
        upgrade.admitNode(node, heartbeat.levels().newest());
        Optional<NodeHeartbeat> whole = heartbeat.completedBy(observations.of(node));
        whole.ifPresent(observations::heard);
        Optional<Long> stamp = whole.map(NodeHeartbeat::stamp);
        upgrade.tend();
        ClusterImage image = map.image();
        new NodeUpdates(meta, observations).heard(image, heartbeat.node());
        // Nodes serve by the version that it says: one that leads no more must not say an old one.
        // And until it is ready, what it has heard of others may be of its former leadership.
        return meta.ready()
                .thenApply(
                        ready ->
                                new HeartbeatReply(
                                        self.name(),
                                        self.httpAddress(),
                                        meta.awaitsMigration()
                                                ? HeartbeatReply.NO_MAP
                                                : map.image().version(),
                                        news.lastSeenMs(node, image.nodes().keySet()),
                                        meta.state().level().required(),
                                        OptionalInt.of(meta.state().level().inForce()),
                                        stamp,
                                        observations.ranks().against(heartbeat.node())));
    }

    private void requireLeader() {
        if (!meta.leads()) {
            throw MirachException.notLeader(meta.leader());
        }
    }
}
