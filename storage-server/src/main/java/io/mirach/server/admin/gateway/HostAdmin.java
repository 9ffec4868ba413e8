package io.mirach.server.admin.gateway;

import io.mirach.admin.HostOrderView;
import io.mirach.admin.host.MappingRequest;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.HostOrder;
import io.mirach.model.HostSecrets;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.http.IdempotencyKey;
import io.mirach.server.admin.http.Paging;
import io.mirach.server.admin.leader.ClusterReports;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.admin.volume.Creations;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.cluster.ClusterService;
import io.mirach.server.cluster.MappedSnapshots;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.AboutVolume;
import io.mirach.server.metadata.HostCommand;
import io.mirach.server.metadata.StoredHostSecrets;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** The admin API's part about host orders, on the meta leader. Blocks. Thread-safe. */
public record HostAdmin(
        MetaLeader leader,
        Creations creations,
        GatewayAdmin gatewayAdmin,
        ClusterService service,
        NodeObservations observations) {
    /** By volume; the hosts of one volume in no order that means anything. */
    public List<HostOrderView> all(Paging paging) {
        ClusterImage image = leader.readyImage();
        ClusterReports reports = leader.reports(image);
        return paging.of(
                        paging.volumes(image)
                                .flatMap(
                                        volume ->
                                                reports.hosts(volume.id()).stream()
                                                        .sorted(
                                                                Comparator.comparing(
                                                                        HostAdmin::place))),
                        HostAdmin::place)
                .toList();
    }

    private static Paging.Cursor place(HostOrderView order) {
        // The last 48 bits of its UUID.
        String nqn = order.subsystem();
        return new Paging.Cursor(
                order.volume(), Long.parseLong(nqn.substring(nqn.lastIndexOf('-') + 1), 16));
    }

    /**
     * @param patience for how long to wait until a gateway can serve the host
     */
    public HostOrderView order(
            NamedVolume named,
            MappingRequest request,
            Optional<String> revision,
            Duration patience,
            Optional<IdempotencyKey> key) {
        String host = request.host();
        VolumeId volume = creations.changeOnce(key, () -> mapping(named, request, revision));
        ClusterImage ordered = leader.image();
        if (ordered.volumes().find(volume).filter(Volume::exists).isEmpty()) {
            throw new MirachException(ErrorCode.NO_SUCH_VOLUME, "the volume was deleted meanwhile");
        }
        if (!patience.isZero()) {
            ordered =
                    leader.settled(
                            now -> isDecided(now.accessTo(volume), host), patience.toMillis());
            if (!isDecided(ordered.accessTo(volume), host)) {
                throw AccessAdmin.late(
                        "no gateway has attached the volume",
                        patience,
                        observations.keyTroubles().waitOf(ordered.volumes().find(volume)));
            }
        }
        return leader.reports(ordered).hosts(volume).stream()
                .filter(order -> order.host().equals(host))
                .findFirst()
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.CONFLICT, "the mapping was revoked meanwhile"));
    }

    private AboutVolume mapping(
            NamedVolume named, MappingRequest request, Optional<String> revision) {
        ClusterImage image = leader.readyImage();
        Volume volume = named.in(image);
        MappedSnapshots.refuseWriter(volume, request.mode());
        List<String> gateways =
                request.gateways().isEmpty()
                        ? List.of(onlyGateway(image, volume))
                        : request.gateways();
        HostCommand.Order order =
                new HostCommand.Order(
                        volume.id(),
                        request.host(),
                        request.mode(),
                        gateways,
                        request.addresses(),
                        Scheduler.randomId(),
                        request.force(),
                        service.expired(volume.id()));
        Optional<StoredHostSecrets> secrets =
                request.secret()
                        .map(secret -> HostSecrets.parse(secret, request.controllerSecret()))
                        .map(
                                plain ->
                                        leader.secrets()
                                                .seal(
                                                        plain,
                                                        image.accessTo(volume.id())
                                                                .orderOf(request.host())));
        if (request.migrate().orElse(false)) {
            leader.requireLevel(ClusterLevel.SAFE_DEFAULTS, "the migration of a mapping");
            return new AboutVolume(volume.id(), new HostCommand.Migrate(order, secrets), revision);
        }
        if (secrets.isEmpty()) {
            return new AboutVolume(volume.id(), order, revision);
        }
        return new AboutVolume(
                volume.id(), new HostCommand.OrderWithSecrets(order, secrets.get()), revision);
    }

    private String onlyGateway(ClusterImage image, Volume volume) {
        try {
            return gatewayAdmin.only(image, volume);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MirachException(ErrorCode.SHUTTING_DOWN, "this node is stopping", e);
        }
    }

    /** A second gateway attaches only when the host's I/O comes: there is nothing to wait for. */
    private boolean isDecided(VolumeAccess access, String host) {
        Optional<HostOrder> order = access.orderOf(host);
        if (order.isEmpty()
                || access.heldFor(host)
                        .filter(held -> held.state() == Attachment.State.LIVE)
                        .isPresent()) {
            return true;
        }
        List<String> gateways = order.get().gateways();
        return !observations.isGatewayUp(gateways.get(0))
                && gateways.stream().anyMatch(observations::isGatewayUp);
    }

    /** Returns once no placement group admits the host; a repetition no sooner. */
    public void withdraw(
            NamedVolume named,
            String host,
            Optional<String> revision,
            Optional<IdempotencyKey> key) {
        try {
            HostOrder.checkHost(host);
        } catch (IllegalArgumentException e) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, e.getMessage(), e);
        }
        // Logged also if there is no order: one may be on its way, and the new revision stops it.
        VolumeId volume =
                creations.changeOnce(
                        key,
                        () -> {
                            VolumeId id = named.in(leader.readyImage()).id();
                            return new AboutVolume(
                                    id, new HostCommand.Withdraw(id, host), revision);
                        });
        ClusterImage fenced =
                leader.settled(
                        now -> isFenced(now.accessTo(volume), host),
                        AccessAdmin.FENCE_TIMEOUT.toMillis());
        if (!isFenced(fenced.accessTo(volume), host)) {
            throw AccessAdmin.late(
                    "not all placement groups have fenced the host", AccessAdmin.FENCE_TIMEOUT);
        }
    }

    private static boolean isFenced(VolumeAccess access, String host) {
        return access.attachments().stream().noneMatch(a -> a.isFor(host) && !a.held());
    }
}
