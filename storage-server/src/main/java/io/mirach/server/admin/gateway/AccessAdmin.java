package io.mirach.server.admin.gateway;

import io.mirach.admin.DetachRequest;
import io.mirach.admin.ExportRequest;
import io.mirach.admin.ExportView;
import io.mirach.model.Attachment;
import io.mirach.model.Audience;
import io.mirach.model.ClusterImage;
import io.mirach.model.Doubt;
import io.mirach.model.Export;
import io.mirach.model.Gateway;
import io.mirach.model.NbdUri;
import io.mirach.model.ShellWord;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.cluster.AttachmentTerms;
import io.mirach.server.cluster.ClusterService;
import io.mirach.server.cluster.MappedSnapshots;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.AccessCommand;
import io.mirach.server.metadata.AllOf;
import io.mirach.server.metadata.DoubtCommand;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The admin API's part about who may use a volume: exports and attachments, on the meta leader.
 * Blocks. Thread-safe.
 */
public final class AccessAdmin {
    // A gateway that runs gives a volume back within less.
    private static final long GIVE_BACK_MS = 2_000;
    private static final long LEADS_STILL_MS = 500;
    static final Duration FENCE_TIMEOUT = Duration.ofSeconds(55);
    private static final String BY_FORCE = "an operator detached it by force";

    private final MetaLeader leader;
    private final GatewayAdmin gatewayAdmin;
    private final ClusterService service;
    private final NodeObservations observations;
    private final AttachmentTerms terms;

    public AccessAdmin(
            MetaLeader leader,
            GatewayAdmin gatewayAdmin,
            ClusterService service,
            NodeObservations observations,
            AttachmentTerms terms) {
        this.leader = leader;
        this.gatewayAdmin = gatewayAdmin;
        this.service = service;
        this.observations = observations;
        this.terms = terms;
    }

    /**
     * @param patience for how long to wait until the gateway serves the volume
     */
    public ExportView export(NamedVolume named, ExportRequest request, Duration patience)
            throws InterruptedException {
        return export(named, request, false, patience);
    }

    /** The same, and the gateway may write although the volume is not accepted yet. */
    public ExportView repair(NamedVolume named, ExportRequest request, Duration patience)
            throws InterruptedException {
        if (request.mode() != Attachment.Mode.READ_WRITE
                || request.migrationWindowMs().isPresent()) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    "a repair needs the volume read-write, and for itself");
        }
        return export(named, request, true, patience);
    }

    private ExportView export(
            NamedVolume named, ExportRequest request, boolean repairs, Duration patience)
            throws InterruptedException {
        ClusterImage image = leader.readyImage();
        Volume volume = named.in(image);
        MappedSnapshots.refuseWriter(volume, request.mode());
        String gateway =
                request.gateway().isPresent()
                        ? request.gateway().get()
                        : gatewayAdmin.only(image, volume);
        if (leader.caller().tenant().isPresent() && !image.gateways().containsKey(gateway)) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_GATEWAY,
                            "no gateway of this project is named '" + gateway + "'")
                    .withRemedy(
                            "an administrator gives it one by 'mirach gateway add NAME --project PROJECT'");
        }
        request.audience().ifPresent(audience -> requireReachable(audience, image, gateway));
        Export export =
                new Export(
                        volume.id(),
                        gateway,
                        request.mode(),
                        0,
                        request.audience(),
                        Optional.empty());
        order(
                export,
                request.force(),
                migrationWindowMs(request),
                repairs && Doubt.of(volume).isPresent());
        if (!patience.isZero()) {
            awaitServed(export, patience);
        }
        return leader.reports(image).export(export);
    }

    private void order(Export export, boolean force, long migrationWindowMs, boolean repairs) {
        if (!force) {
            leader.settled(now -> !mayBeLeaving(now, export), GIVE_BACK_MS);
        }
        var command =
                new AccessCommand.SetExportKeepingMode(
                        new AccessCommand.SetExport(
                                export,
                                force,
                                migrationWindowMs,
                                service.expired(export.volume())));
        if (repairs) {
            long version =
                    leader.change(
                                    new AllOf(
                                            List.of(
                                                    new DoubtCommand.Repair(
                                                            export.volume(), export.gateway()),
                                                    command)))
                            .mapVersion();
            // The gateway may hold the volume already, as a reader.
            leader.settled(
                    now -> now.accessTo(export.volume()).admitted() && now.version() >= version);
        } else {
            leader.change(command);
        }
    }

    /** Whether the gateway holds the volume in another mode, and has no order for that. */
    private static boolean mayBeLeaving(ClusterImage image, Export wanted) {
        VolumeAccess access = image.accessTo(wanted.volume());
        return access.exportAt(wanted.gateway()).isEmpty()
                && access.heldBy(wanted.gateway())
                        .filter(held -> held.mode() != wanted.mode())
                        .isPresent();
    }

    /**
     * An attachment from before the order proves nothing: the gateway may be about to give it back,
     * or be dead. Then the gateway has to confirm the order.
     */
    private void awaitServed(Export export, Duration patience) {
        long endNanos = Scheduler.nanoTime() + patience.toNanos();
        String gateway = export.gateway();
        String otherwise = "gateway " + gateway + " has not attached the volume";
        VolumeAccess ordered = leader.wholeImage().accessTo(export.volume());
        long order = ordered.exportAt(gateway).map(Export::order).orElse(Long.MAX_VALUE);
        leader.stopIfDryRun();
        ClusterImage image =
                leader.settled(now -> live(now, export).isPresent(), patience.toMillis());
        if (live(image, export).isEmpty()) {
            throw late(
                    otherwise,
                    patience,
                    observations.keyTroubles().waitOf(image.volumes().find(export.volume())));
        }
        Predicate<Attachment> follows =
                held -> ordered.attachment(held.epoch()).isEmpty() || isConfirmed(held, order);
        while (true) {
            long leftMs = TimeUnit.NANOSECONDS.toMillis(endNanos - Scheduler.nanoTime());
            CompletableFuture<Void> news =
                    observations.gatewayRuns().nextOf(gateway, Math.min(leftMs, LEADS_STILL_MS));
            if (live(leader.wholeImage(), export).filter(follows).isPresent()) {
                return;
            }
            // Gateways tell only the leader.
            if (leftMs <= 0 || !leader.isThisNode()) {
                throw late(otherwise, patience.minusMillis(Math.max(0, leftMs)));
            }
            MetaLeader.join(news, MetaLeader.CHANGE_TIMEOUT_MS);
        }
    }

    private static Optional<Attachment> live(ClusterImage image, Export export) {
        return image.accessTo(export.volume())
                .heldBy(export.gateway())
                .filter(
                        held ->
                                held.state() == Attachment.State.LIVE
                                        && held.mode() == export.mode());
    }

    /** A program that tells no run, as a library client may, is taken to follow. */
    private boolean isConfirmed(Attachment held, long order) {
        return observations.gatewayRuns().serving(held, order).isPresent()
                || observations
                        .ofGateway(held.gateway())
                        .filter(told -> told.run().isEmpty())
                        .isPresent();
    }

    private void requireReachable(Audience audience, ClusterImage image, String gateway) {
        for (String client : audience.clients()) {
            if (leader.security().trust().keyOf(Role.CLIENT, client).isEmpty()) {
                throw new MirachException(
                                ErrorCode.NO_SUCH_ACCESS, "no client is named '" + client + "'")
                        .withRemedy("mirach gateway client-cert " + client + " --dir FOLDER");
            }
        }
        Optional.ofNullable(image.gateways().get(gateway))
                .map(Gateway::nbdUris)
                .ifPresent(
                        uris -> {
                            boolean unix =
                                    audience.owner().isEmpty()
                                            || uris.stream().anyMatch(NbdUri::isUnix);
                            if (!unix
                                    || (!audience.clients().isEmpty()
                                            && uris.stream().allMatch(NbdUri::isUnix))) {
                                throw new MirachException(
                                                ErrorCode.CONFLICT,
                                                "gateway "
                                                        + gateway
                                                        + " listens on no "
                                                        + (unix ? "TCP port" : "unix socket"))
                                        .withRemedy("add one under 'listen' in its configuration");
                            }
                        });
    }

    private void await(Duration patience, String otherwise, Predicate<ClusterImage> done) {
        leader.stopIfDryRun();
        if (!patience.isZero() && !done.test(leader.settled(done, patience.toMillis()))) {
            throw late(otherwise, patience);
        }
    }

    static MirachException late(String what, Duration waited) {
        return late(what, waited, "");
    }

    static MirachException late(String what, Duration waited, String why) {
        return new MirachException(
                        ErrorCode.TIMEOUT, what + " within " + waited.toMillis() + " ms" + why)
                .withRemedy("the change is pending; repeat the request to wait longer");
    }

    private static long migrationWindowMs(ExportRequest request) {
        long windowMs = request.migrationWindowMs().orElse(0L);
        if (windowMs < 0) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "a migration window must not be negative");
        }
        if (windowMs > 0 && request.force()) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    "an attachment is taken over either by force or by a migration");
        }
        return windowMs;
    }

    /**
     * @param gateway whose order; may be left out if there is only one
     * @param patience for how long to wait until the attachment is gone
     */
    public void removeExport(NamedVolume named, Optional<String> gateway, Duration patience) {
        ClusterImage image = leader.readyImage();
        VolumeId id = named.in(image).id();
        List<String> ordered =
                image.accessTo(id).exports().stream()
                        .map(Export::gateway)
                        .filter(g -> gateway.isEmpty() || g.equals(gateway.get()))
                        .toList();
        Optional<String> meant =
                ordered.isEmpty() ? gateway : Optional.of(only(named.name(), ordered));
        if (!ordered.isEmpty()) {
            leader.change(new AccessCommand.RemoveExport(id, meant.orElseThrow()));
        }
        await(
                patience,
                "the volume was not detached",
                now ->
                        now.accessTo(id).attachments().stream()
                                .noneMatch(left -> left.isOf(meant.orElse(left.gateway()))));
    }

    /**
     * Withdraws a gateway's order and fences it. It may be repeated.
     *
     * @param gateway may be left out if there is only one
     */
    public void evict(NamedVolume named, Optional<String> gateway) {
        ClusterImage image = leader.readyImage();
        VolumeAccess access = image.accessTo(named.in(image).id());
        List<String> users =
                Stream.concat(
                                access.exports().stream().map(Export::gateway),
                                access.attachments().stream()
                                        .filter(a -> a.nqn().isEmpty())
                                        .map(Attachment::gateway))
                        .distinct()
                        .toList();
        if (gateway.filter(
                        name ->
                                !access.gateways().contains(name)
                                        && !image.gateways().containsKey(name))
                .isPresent()) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_GATEWAY,
                            "no gateway is named '" + gateway.get() + "'")
                    .withRemedy("mirach gateway ls");
        }
        if (gateway.map(users::contains).orElse(!users.isEmpty())) {
            MetaLeader.join(
                    service.revoke(
                            leader::order,
                            access.volume(),
                            gateway.orElseGet(() -> only(named.name(), users)),
                            BY_FORCE),
                    MetaLeader.CHANGE_TIMEOUT_MS);
        }
    }

    private static String only(String volume, List<String> gateways) {
        if (gateways.size() == 1) {
            return gateways.get(0);
        }
        throw new MirachException(
                        ErrorCode.INVALID_ARGUMENT,
                        "volume "
                                + volume
                                + " is at "
                                + gateways.size()
                                + " gateways: name one of "
                                + String.join(", ", gateways))
                .withRemedy("add --gateway NAME");
    }

    public void detach(NamedVolume named, DetachRequest request) {
        String name = named.name();
        ClusterImage image = leader.readyImage();
        Volume volume = named.in(image);
        VolumeAccess access = image.accessTo(volume.id());
        List<Attachment> meant =
                access.attachments().stream()
                        .filter(a -> a.isOf(request.gateway().orElse(a.gateway())))
                        .toList();
        if (meant.isEmpty() && !access.hosts().isEmpty()) {
            // To take it from one gateway would fence nobody: the host would go on.
            String host = access.hosts().get(0).host();
            throw new MirachException(
                            ErrorCode.CONFLICT, "volume " + name + " is mapped for host " + host)
                    .withRemedy("mirach detach " + name + " --host " + ShellWord.of(host));
        }
        if (meant.isEmpty()) {
            throw new MirachException(
                    ErrorCode.NOT_ATTACHED,
                    "volume "
                            + name
                            + " is not attached"
                            + request.gateway().map(g -> " at gateway " + g).orElse(""));
        }
        List<String> holders =
                meant.stream().filter(Attachment::held).map(Attachment::gateway).toList();
        if (holders.isEmpty()) {
            // A repetition answers no sooner than the first request would have.
            await(
                    FENCE_TIMEOUT,
                    "not all placement groups have fenced the attachment",
                    now -> Collections.disjoint(meant, now.accessTo(volume.id()).attachments()));
            return;
        }
        Attachment attachment = access.heldBy(only(name, holders)).orElseThrow();
        if (!request.force() && isHeard(image, attachment)) {
            throw new MirachException(
                            ErrorCode.VOLUME_IN_USE,
                            "gateway "
                                    + attachment.gateway()
                                    + " on "
                                    + attachment.host()
                                    + " is alive and holds volume "
                                    + name)
                    .withRemedy("disconnect its NBD clients, or add --force to fence it");
        }
        MetaLeader.join(
                request.force()
                        ? service.revoke(leader::order, volume.id(), attachment.gateway(), BY_FORCE)
                        : service.release(leader::order, volume.id(), attachment.epoch()),
                MetaLeader.CHANGE_TIMEOUT_MS);
    }

    /** Whether its gateway announces itself, or its holder, which need not be one, renews it. */
    private boolean isHeard(ClusterImage image, Attachment attachment) {
        return image.gateways().containsKey(attachment.gateway())
                ? observations.isGatewayUp(attachment.gateway())
                : terms.leftMs(attachment.epoch()) > 0;
    }
}
