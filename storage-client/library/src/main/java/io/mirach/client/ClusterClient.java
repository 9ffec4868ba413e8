package io.mirach.client;

import io.mirach.client.routing.ClusterRouting;
import io.mirach.client.routing.RoutedRequest;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.RoundTrips;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Epoch;
import io.mirach.model.Gateway;
import io.mirach.model.HostOrder;
import io.mirach.model.HostSecrets;
import io.mirach.model.SnapshotName;
import io.mirach.model.StorageNode;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.Arrival;
import io.mirach.protocol.cluster.AttachReply;
import io.mirach.protocol.cluster.AttachRequest;
import io.mirach.protocol.cluster.DetachRequest;
import io.mirach.protocol.cluster.EndedExport;
import io.mirach.protocol.cluster.GatewayRun;
import io.mirach.protocol.cluster.GetDataKey;
import io.mirach.protocol.cluster.GetHostSecrets;
import io.mirach.protocol.cluster.MapScope;
import io.mirach.protocol.cluster.RegisterGateway;
import io.mirach.protocol.cluster.RenewAttachments;
import io.mirach.protocol.cluster.Renewal;
import io.mirach.protocol.cluster.TakeOver;
import io.mirach.protocol.scheduler.Scheduler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The native client: one per process and cluster, made by {@link MirachClients}. */
final class ClusterClient implements MirachClient {
    // Announcing is repeated every few seconds: a late one is of no use.
    private static final Duration REGISTER_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RENEW_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration NEWEST_MAP_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration LEADER_SEARCH = Duration.ofSeconds(2);

    private final MirachClientConfig config;
    private final EventLoops loops;
    private final boolean ownsLoops;
    private final MapFollower map;
    private final NodeConnections connections;
    private final EventLoop timer;
    private final ClusterRouting routing;
    private final ByteBufAllocator allocator = ByteBufAllocator.DEFAULT;
    private final Set<AttachmentLife> attached = ConcurrentHashMap.newKeySet();

    private final AtomicLong abandonedBytes = new AtomicLong();
    private final AttachmentRenewals renewals;
    private final TrustFollower trust;
    private final DataKeys keys = new DataKeys(this::askForKey);
    private final OpenSnapshots snapshots =
            new OpenSnapshots(keys, () -> newestImage(MapScope.TOPOLOGY), this::sessionOf);
    private final SharedQuestion<ClusterImage> newestFollowed =
            new SharedQuestion<>(() -> newestImage(MapScope.TOPOLOGY));

    private volatile boolean closed;
    private volatile Optional<String> place = Optional.empty();
    private volatile Supplier<List<GatewayRun.Served>> serving = List::of;
    private volatile Supplier<List<GatewayRun.Path>> paths = List::of;
    // Confined to the map thread.
    private Map<String, StorageNode> lookedUp = Map.of();

    ClusterClient(
            MirachClientConfig config, EventLoops loops, boolean ownsLoops, ClientNetwork network) {
        this.config = config;
        this.loops = loops;
        this.ownsLoops = ownsLoops;
        this.map =
                new MapFollower(
                        () -> network.firstContact(config),
                        () -> MapScope.ofGateway(config.gateway(), snapshots.volumes()));
        this.connections = network.connect(config, loops, map::clusterId);
        this.timer = loops.next();
        this.routing = new ClusterRouting(map::image, connections, timer, config.routing());
        this.renewals =
                new AttachmentRenewals(
                        config.gateway(), config.ownerSecret(), attached, this::renew, timer);
        this.trust =
                new TrustFollower(
                        connections.credentials().keyring(),
                        connections,
                        map::nodeAddresses,
                        (request, deadline) -> meta(Opcode.CERTIFY, request, deadline, deadline),
                        List.of());
    }

    /** Completes with this client once the first cluster map has come; else closes it. */
    CompletableFuture<MirachClient> start() {
        trust.start();
        return map.start(connections, config.connectTimeout())
                .<MirachClient>thenApply(first -> this)
                .whenComplete(
                        (client, failure) -> {
                            if (failure != null) {
                                close();
                            } else {
                                map.onImage(this::observe);
                            }
                        });
    }

    private void observe(ClusterImage image) {
        if (!image.nodes().equals(lookedUp)) {
            lookedUp = image.nodes();
            connections.lookUpAhead(image);
        }
        attached.forEach(life -> life.observe(image));
        snapshots.forEach(life -> life.observe(image));
        keys.forgetUnused(image, config.gateway(), snapshots.volumes());
    }

    @Override
    public CompletableFuture<Void> fetchKey(Volume volume) {
        return keys.of(volume).thenRun(() -> {});
    }

    private CompletableFuture<GetDataKey.Reply> askForKey(GetDataKey request) {
        return meta(Opcode.GET_DATA_KEY, request, config.attachTimeout(), config.attachTimeout())
                .thenApply(reply -> JsonBody.decode(reply, GetDataKey.Reply.class));
    }

    @Override
    public ClusterImage image() {
        return map.image();
    }

    @Override
    public CompletableFuture<ClusterImage> newestImage(MapScope also) {
        // As patient as an attachment, which begins with this.
        return leadersImage(also, config.attachTimeout());
    }

    @Override
    public CompletableFuture<ClusterImage> recentImage(MapScope also) {
        return leadersImage(also, LEADER_SEARCH)
                .exceptionallyCompose(unled -> map.ofAnyMember(also));
    }

    private CompletableFuture<ClusterImage> leadersImage(MapScope also, Duration deadline) {
        return map.newest(
                also,
                request -> meta(Opcode.GET_MAP, request.toLeader(), deadline, NEWEST_MAP_TIMEOUT));
    }

    @Override
    public void timeRoundTrips(RoundTrips listener) {
        connections.timeRoundTrips(listener);
    }

    @Override
    public void runsAt(String place, Supplier<List<GatewayRun.Served>> serving) {
        this.serving = serving;
        this.place = Optional.of(place);
    }

    @Override
    public void tellPaths(Supplier<List<GatewayRun.Path>> paths) {
        this.paths = paths;
    }

    @Override
    public AutoCloseable onImage(Consumer<ClusterImage> listener) {
        return map.onImage(listener);
    }

    @Override
    public CompletableFuture<AttachedVolume> attach(VolumeId volume, Attachment.Mode mode) {
        return newestWith(volume)
                .thenApply(image -> existing(image, volume).name())
                .thenCompose(name -> attachNamed(name, AttachOptions.of(mode)))
                .thenCompose(attached -> orAgain(attached, volume, mode));
    }

    /** After a gateway's restart, each of hundreds of answers would bring the changes of all. */
    private CompletableFuture<ClusterImage> newestWith(VolumeId volume) {
        Supplier<CompletableFuture<ClusterImage>> alone =
                () -> newestImage(MapScope.ofIds(Set.of(volume)));
        if (!map.image().volumes().containsKey(volume)) {
            return alone.get();
        }
        return newestFollowed
                .ask()
                .thenCompose(
                        image ->
                                image.volumes().containsKey(volume)
                                        ? CompletableFuture.completedFuture(image)
                                        : alone.get());
    }

    static Volume existing(ClusterImage image, VolumeId id) {
        return Optional.ofNullable(image.volumes().get(id))
                .filter(Volume::exists)
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.NO_SUCH_VOLUME, "the volume was deleted"));
    }

    /** The name can go to another volume between the look at the map and the order. */
    private CompletableFuture<AttachedVolume> orAgain(
            AttachedSession attached, VolumeId wanted, Attachment.Mode mode) {
        return attached.volumeId().equals(wanted)
                ? CompletableFuture.completedFuture(attached)
                : attached.detach().thenCompose(detached -> attach(wanted, mode));
    }

    @Override
    public CompletableFuture<AttachedVolume> attach(String volume, AttachOptions options) {
        return attachNamed(volume, options).thenApply(session -> session);
    }

    /** The first request has no key, so volumes without one need no look at the map. */
    private CompletableFuture<AttachedSession> attachNamed(String volume, AttachOptions options) {
        return attachWith(volume, options, Optional.empty())
                .exceptionallyCompose(
                        failure ->
                                FutureFailure.cause(failure) instanceof MirachException refusal
                                                && refusal.code() == ErrorCode.NO_SUCH_KEY
                                        ? newestImage(MapScope.ofName(volume))
                                                .thenCompose(image -> keys.of(named(image, volume)))
                                                .thenCompose(
                                                        key -> attachWith(volume, options, key))
                                        : CompletableFuture.failedFuture(failure));
    }

    private static Volume named(ClusterImage image, String name) {
        return image.volumeNamed(name)
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.NO_SUCH_VOLUME,
                                        "there is no volume '" + name + "'"));
    }

    private CompletableFuture<AttachedSession> attachWith(
            String volume, AttachOptions options, Optional<DataKeys.Held> key) {
        AttachRequest request =
                new AttachRequest(
                        volume,
                        options.mode(),
                        config.gateway(),
                        config.host(),
                        config.ownerSecret(),
                        options.force(),
                        options.migrationWindow().toMillis(),
                        ClusterLevel.TOLD,
                        place,
                        key.map(DataKeys.Held::tag));
        return granted(Opcode.ATTACH, request, key);
    }

    @Override
    public CompletableFuture<AttachedVolume> takeOver(HostOrder order, Optional<Epoch> replaces) {
        if (order.mode() == Attachment.Mode.READ_WRITE) {
            return nextEpoch(order, replaces).thenApply(session -> session);
        }
        Duration patience = HostEpochs.PATIENCE;
        HostEpochs.Leader leader =
                new HostEpochs.Leader(
                        () -> leadersImage(MapScope.TOPOLOGY, patience),
                        epoch -> nextEpoch(order, Optional.of(epoch)),
                        request ->
                                meta(Opcode.RESERVE, request, patience, NEWEST_MAP_TIMEOUT)
                                        .thenAccept(ByteBuf::release));
        return nextEpoch(order, replaces)
                .thenApply(first -> new HostEpochs(first, map, leader, timer))
                .thenApply(epochs -> new ReservableVolume(epochs, new Requester()));
    }

    private CompletableFuture<AttachedSession> nextEpoch(
            HostOrder order, Optional<Epoch> replaces) {
        TakeOver request =
                new TakeOver(
                        order.volume(),
                        order.subsystem(),
                        replaces,
                        config.gateway(),
                        config.host(),
                        config.ownerSecret(),
                        place,
                        ClusterLevel.TOLD);
        // The order came with its volume. If that is gone, the leader refuses.
        return map.image()
                .volumes()
                .find(order.volume())
                .map(keys::of)
                .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()))
                .thenCompose(key -> granted(Opcode.TAKE_OVER, request, key));
    }

    @Override
    public CompletableFuture<HostSecrets> secretsOf(HostOrder order) {
        long version = order.secretsVersion().orElseThrow();
        GetHostSecrets request =
                new GetHostSecrets(order.volume(), order.subsystem(), version, config.gateway());
        return meta(Opcode.GET_HOST_SECRETS, request, Duration.ofSeconds(5), Duration.ofSeconds(5))
                .thenApply(reply -> JsonBody.decode(reply, HostSecrets.class));
    }

    private CompletableFuture<AttachedSession> granted(
            Opcode opcode, Object request, Optional<DataKeys.Held> key) {
        CompletableFuture<AttachedSession> result = new CompletableFuture<>();
        // One attempt as long as all may take: asking again would start over with a new epoch.
        meta(opcode, request, config.attachTimeout(), config.attachTimeout())
                .thenApply(reply -> JsonBody.decode(reply, AttachReply.class))
                .thenCompose(granted -> begin(granted, key))
                .whenComplete(
                        (session, failure) -> {
                            if (failure != null) {
                                result.completeExceptionally(asOurs(failure));
                            } else {
                                result.complete(session);
                            }
                        });
        return result;
    }

    /** Our map may be older than the grant, and its head one that is sealed by now. */
    private CompletableFuture<AttachedSession> begin(
            AttachReply granted, Optional<DataKeys.Held> key) {
        Attachment attachment = granted.attachment();
        map.refresh();
        // Changes of other volumes bring no news here, so the version alone might be long in
        // coming.
        return Scheduler.orTimeout(
                        map.await(
                                image ->
                                        image.version() >= granted.mapVersion()
                                                || image.accessTo(attachment.volume())
                                                        .attachments()
                                                        .contains(attachment)),
                        config.attachTimeout().toMillis(),
                        TimeUnit.MILLISECONDS)
                .thenApply(image -> open(attachment, image, key));
    }

    static Throwable asOurs(Throwable failure) {
        Throwable cause = FutureFailure.cause(failure);
        return cause instanceof TimeoutException
                ? new MirachException(
                        ErrorCode.TIMEOUT,
                        "the cluster map that confirms the change has not come yet",
                        cause)
                : cause;
    }

    private AttachedSession open(
            Attachment attachment, ClusterImage image, Optional<DataKeys.Held> key) {
        Volume volume = image.volumes().get(attachment.volume());
        if (volume == null) {
            throw new MirachException(
                    ErrorCode.FENCED, "the attachment ended before it could be used");
        }
        AttachmentLife life = new AttachmentLife(attachment, volume, image.version(), key);
        if (FirstWrite.mustWait(image.accessTo(volume.id()), attachment)) {
            life.holdWritesFor(new FirstWrite(life, attachment, () -> arrive(attachment), timer));
        }
        attached.add(life);
        // Until then the map has something to tell it.
        life.explanation().thenRun(() -> attached.remove(life));
        VolumeCalls calls = new VolumeCalls(life, routing, map, timer, config.routing());
        AttachedSession session =
                new AttachedSession(
                        life,
                        calls,
                        attachment.nqn().isPresent()
                                ? config.withRequestTimeout(Duration.ZERO)
                                : config,
                        allocator,
                        timer,
                        abandonedBytes,
                        () -> giveBack(attachment));
        if (closed) {
            life.end(new MirachException(ErrorCode.SHUTTING_DOWN, "client is closed"));
        }
        // What the map said between the two looks at it.
        life.observe(map.image());
        renewals.begin();
        return session;
    }

    @Override
    public CompletableFuture<OpenSnapshot> openSnapshot(SnapshotName name) {
        // By the newest map: under the same name there may have been another one.
        return newestImage(MapScope.ofName(name.volume()))
                .thenCompose(image -> snapshots.follow(named(image, name.volume()), name));
    }

    private OpenSnapshot sessionOf(SnapshotLife life) {
        VolumeCalls calls = new VolumeCalls(life, routing, map, timer, config.routing());
        if (closed) {
            life.end(new MirachException(ErrorCode.SHUTTING_DOWN, "client is closed"));
        }
        life.observe(map.image());
        return new SnapshotSession(life, calls, config, allocator, timer, abandonedBytes);
    }

    private CompletableFuture<Void> giveBack(Attachment attachment) {
        return meta(
                        Opcode.DETACH,
                        new DetachRequest(
                                attachment.volume(), attachment.epoch(), config.ownerSecret()),
                        config.attachTimeout(),
                        config.attachTimeout())
                .thenAccept(ByteBuf::release);
    }

    private CompletableFuture<Void> arrive(Attachment own) {
        Arrival request = new Arrival(own.volume(), own.epoch(), config.ownerSecret());
        return meta(Opcode.ARRIVE, request, LEADER_SEARCH, LEADER_SEARCH)
                .thenAccept(ByteBuf::release);
    }

    private CompletableFuture<Renewal> renew(RenewAttachments request) {
        return meta(Opcode.RENEW_ATTACHMENTS, request, RENEW_TIMEOUT, RENEW_TIMEOUT)
                .thenApply(reply -> JsonBody.decode(reply, Renewal.class));
    }

    @Override
    public CompletableFuture<Void> registerGateway(
            Gateway gateway,
            List<EndedExport> ended,
            Optional<String> httpAddress,
            int plainClients) {
        return meta(
                        Opcode.REGISTER_GATEWAY,
                        new RegisterGateway(
                                gateway,
                                ended,
                                httpAddress,
                                ClusterLevel.TOLD,
                                plainClients == 0
                                        ? OptionalInt.empty()
                                        : OptionalInt.of(plainClients),
                                routing.stalls(gateway.name()),
                                place.map(at -> new GatewayRun(at, serving.get(), paths.get()))),
                        REGISTER_TIMEOUT,
                        REGISTER_TIMEOUT)
                .thenAccept(ByteBuf::release);
    }

    private CompletableFuture<ByteBuf> meta(
            Opcode opcode, Object message, Duration deadline, Duration attemptTimeout) {
        if (closed) {
            return CompletableFuture.failedFuture(
                    new MirachException(ErrorCode.SHUTTING_DOWN, "client is closed"));
        }
        return routing.meta().call(new MetaRequest(opcode, message, attemptTimeout), deadline);
    }

    private final class MetaRequest implements RoutedRequest {
        private final Opcode opcode;
        private final Object message;
        private final Duration attemptTimeout;

        MetaRequest(Opcode opcode, Object message, Duration attemptTimeout) {
            this.opcode = opcode;
            this.message = message;
            this.attemptTimeout = attemptTimeout;
        }

        @Override
        public Opcode opcode() {
            return opcode;
        }

        @Override
        public ByteBuf encode() {
            return JsonBody.encode(message, allocator);
        }

        @Override
        public Duration attemptTimeout(Duration usual) {
            return attemptTimeout;
        }

        @Override
        public Optional<MirachException> abandoned() {
            return closed
                    ? Optional.of(new MirachException(ErrorCode.SHUTTING_DOWN, "client is closed"))
                    : Optional.empty();
        }
    }

    @Override
    public void close() {
        closed = true;
        MirachException reason = new MirachException(ErrorCode.SHUTTING_DOWN, "client is closed");
        attached.forEach(life -> life.end(reason));
        snapshots.forEach(life -> life.end(reason));
        trust.close();
        map.close();
        connections.close();
        if (ownsLoops) {
            loops.close();
        }
    }
}
