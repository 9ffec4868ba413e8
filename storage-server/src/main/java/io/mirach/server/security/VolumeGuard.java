package io.mirach.server.security;

import io.mirach.client.transport.NodeConnections;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.Epoch;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.data.BlockUse;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.map.NodeAddresses;
import io.mirach.server.metadata.key.MasterKeys;
import io.mirach.server.transport.RequestHandler;
import io.mirach.tls.Authenticator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Lets a gateway or user at blocks only under its own epoch, and at snapshots only of its volumes.
 * It asks the map once for each epoch. Any member of the meta group can say yes. Only the leader
 * can say no, since a member that lags would turn a good request into an I/O error. Thread-safe;
 * never blocks.
 */
public final class VolumeGuard {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    // An epoch stays its holder's until placement groups fence it. Nothing fences snapshots.
    private static final long SNAPSHOT_RIGHT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final int MAX_KEPT = 65_536;

    /**
     * The request MAY_USE; answered with an empty body, or refused.
     *
     * @param ofLeader whether only the meta leader may answer
     */
    public record Question(Caller caller, BlockUse use, boolean ofLeader) {}

    private record Asked(String callerDigest, BlockUse use) {}

    private record Verdict(
            CompletableFuture<Void> allowed,
            long atNanos,
            long mapVersion,
            List<String> projects) {}

    private final ClusterMap map;
    private final MetaGroup meta;
    private final NodeAddresses addresses;
    private final NodeConnections connections;
    private final Authenticator authenticator;
    private final Executor loops;
    private final Map<Asked, Verdict> verdicts = new ConcurrentHashMap<>();
    private final AtomicInteger turn = new AtomicInteger();

    /**
     * @param loops go on with the requests that had to wait
     */
    public VolumeGuard(
            ClusterMap map,
            MetaGroup meta,
            NodeAddresses addresses,
            NodeConnections connections,
            Authenticator authenticator,
            Executor loops) {
        this.map = map;
        this.meta = meta;
        this.addresses = addresses;
        this.connections = connections;
        this.authenticator = authenticator;
        this.loops = loops;
    }

    /** The handler behind this guard, if the opcode is about blocks; else the handler itself. */
    public RequestHandler guarded(Opcode opcode, RequestHandler handler) {
        if (!BlockUse.isOf(opcode)) {
            return handler;
        }
        return (caller, body) -> {
            if (caller.isUnchecked()) {
                return handler.handle(caller, body);
            }
            CompletableFuture<Void> allowed =
                    BlockUse.of(opcode, body)
                            .map(use -> verdict(caller, use))
                            .orElseGet(
                                    () ->
                                            CompletableFuture.failedFuture(
                                                    new MirachException(
                                                            ErrorCode.MALFORMED,
                                                            "message is too short")));
            if (allowed.isDone() && !allowed.isCompletedExceptionally()) {
                return handler.handle(caller, body);
            }
            return allowed.thenApplyAsync(yes -> body, loops)
                    .whenComplete(
                            (same, refusal) -> {
                                if (refusal != null) {
                                    body.release();
                                }
                            })
                    .thenCompose(same -> handler.handle(caller, same));
        };
    }

    private CompletableFuture<Void> verdict(Caller caller, BlockUse use) {
        Asked asked = new Asked(caller.digest(), use);
        Verdict known = verdicts.get(asked);
        if (known != null
                && !known.allowed().isCompletedExceptionally()
                && ((use.epoch() != 0 && use.base() == 0) || isRecent(known, caller))) {
            return known.allowed();
        }
        if (verdicts.size() >= MAX_KEPT) {
            verdicts.clear();
        }
        long mapVersion = map.image().version();
        CompletableFuture<Void> allowed =
                askMember(new Question(caller, use, false))
                        .exceptionallyCompose(doubt -> askLeader(new Question(caller, use, true)));
        verdicts.put(
                asked, new Verdict(allowed, Scheduler.nanoTime(), mapVersion, caller.projects()));
        return allowed;
    }

    /** A node without the whole map does not see a volume move, and goes by the time. */
    private boolean isRecent(Verdict known, Caller caller) {
        return known.mapVersion() == map.image().version()
                && known.projects().equals(caller.projects())
                && Scheduler.nanoTime() - known.atNanos() < SNAPSHOT_RIGHT_NANOS;
    }

    private CompletableFuture<Void> askMember(Question question) {
        List<String> members = addresses.image().metaAddresses();
        if (map.isWhole() || members.isEmpty()) {
            return answer(map, meta, question);
        }
        return connections
                .request(
                        members.get(Math.floorMod(turn.getAndIncrement(), members.size())),
                        Opcode.MAY_USE,
                        JsonBody.encode(question, ByteBufAllocator.DEFAULT),
                        TIMEOUT)
                .thenAccept(ByteBuf::release);
    }

    private CompletableFuture<Void> askLeader(Question question) {
        return meta.call(Opcode.MAY_USE, question, TIMEOUT)
                .thenAccept(ByteBuf::release)
                .exceptionally(
                        failure -> {
                            MirachException refusal = FutureFailure.named(failure);
                            if (refusal.code() == ErrorCode.FORBIDDEN) {
                                authenticator.refused(
                                        question.caller(),
                                        "use volume " + question.use().volume(),
                                        refusal.code());
                            }
                            throw switch (refusal.code()) {
                                case FORBIDDEN, FENCED, NO_SUCH_VOLUME -> refusal;
                                default ->
                                        new MirachException(
                                                ErrorCode.NOT_READY,
                                                "this node cannot learn yet who may use the volume");
                            };
                        });
    }

    static CompletableFuture<Void> answer(ClusterMap map, MetaGroup meta, Question question) {
        CompletableFuture<Void> ready =
                question.ofLeader() ? meta.ready() : CompletableFuture.completedFuture(null);
        return ready.thenRun(
                () -> {
                    if (!map.isWhole()) {
                        throw new MirachException(
                                ErrorCode.NOT_READY,
                                "this node does not have the whole cluster map");
                    }
                    check(map.image(), question.caller(), question.use());
                    if (question.use().epoch() == 0) {
                        requireEnabledKey(map.image(), meta.state().masterKeys(), question.use());
                    }
                });
    }

    private static void check(ClusterImage image, Caller caller, BlockUse use) {
        Volume volume =
                image.volumes()
                        .find(new VolumeId(use.volume()))
                        .filter(found -> found.state() != Volume.State.DELETING)
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                ErrorCode.NO_SUCH_VOLUME,
                                                "there is no volume " + use.volume()));
        boolean allowed;
        if (use.epoch() == 0) {
            allowed = caller.mayRead(image, volume);
        } else {
            Attachment attachment =
                    image.accessTo(volume.id())
                            .attachment(new Epoch(use.epoch()))
                            .filter(Attachment::held)
                            .orElseThrow(
                                    () ->
                                            new MirachException(
                                                    ErrorCode.FENCED,
                                                    "epoch " + use.epoch() + " has ended"));
            allowed = caller.mayUse(image, attachment);
        }
        if (allowed && use.base() != 0 && !hasSnapshot(volume, use.base())) {
            allowed =
                    image.volumes().values().stream()
                                    .anyMatch(
                                            other ->
                                                    hasSnapshot(other, use.base())
                                                            && caller.mayRead(image, other))
                            // One that is deleted is the group's to refuse.
                            || image.volumes().values().stream()
                                    .noneMatch(other -> hasSnapshot(other, use.base()));
        }
        if (!allowed) {
            throw new MirachException(
                    ErrorCode.FORBIDDEN,
                    caller.described() + " may not use volume " + use.volume());
        }
    }

    /** A reader may have had the data key since before. */
    private static void requireEnabledKey(ClusterImage image, MasterKeys keys, BlockUse use) {
        try {
            image.volumes().find(new VolumeId(use.volume())).ifPresent(keys::requireEnabled);
        } catch (MirachException e) {
            throw new MirachException(ErrorCode.FENCED, String.valueOf(e.getMessage()), e);
        }
    }

    private static boolean hasSnapshot(Volume volume, long id) {
        return volume.snapshots().stream().anyMatch(snapshot -> snapshot.id() == id);
    }
}
