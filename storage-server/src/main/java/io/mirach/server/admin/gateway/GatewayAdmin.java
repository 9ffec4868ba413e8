package io.mirach.server.admin.gateway;

import io.mirach.admin.GatewayView;
import io.mirach.model.ClusterImage;
import io.mirach.model.ShellWord;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Permission;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.AccessCommand;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.metadata.trust.TrustRules;
import java.util.List;
import java.util.Set;

/** What administrators do with gateways; on the meta leader. Blocks. Thread-safe. */
public final class GatewayAdmin {
    private static final long POLL_HEARTBEATS_MS = 100;

    private final MetaLeader leader;
    private final NodeObservations observations;

    public GatewayAdmin(MetaLeader leader, NodeObservations observations) {
        this.leader = leader;
        this.observations = observations;
    }

    /** A tenant gets those of its project, and does not learn what was taken from them. */
    public List<GatewayView> all() {
        List<GatewayView> all = leader.reports(leader.readyImage()).gateways();
        return leader.caller().tenant().isEmpty()
                ? all
                : all.stream().map(GatewayView::withoutEnded).toList();
    }

    /**
     * The gateway that is meant for a volume if none is named: the only one that may get it, or the
     * only such one that is up.
     */
    String only(ClusterImage image, Volume volume) throws InterruptedException {
        Set<String> excluded =
                leader.state()
                        .security()
                        .map(
                                security ->
                                        security.trust()
                                                .gateways(
                                                        grant -> grant.excludes(volume.project())))
                        .orElse(Set.of());
        List<String> known =
                image.gateways().keySet().stream()
                        .filter(name -> !excluded.contains(name))
                        .sorted()
                        .toList();
        if (known.isEmpty()) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_GATEWAY,
                            excluded.isEmpty() || image.gateways().isEmpty()
                                    ? "no gateway is known"
                                    : "no gateway is restricted to project " + volume.project())
                    .withRemedy(
                            leader.caller()
                                    .tenant()
                                    .map(
                                            project ->
                                                    "ask an administrator for one of project "
                                                            + project)
                                    .orElse("mirach gateway start --config FILE"));
        }
        if (known.size() == 1) {
            return known.get(0);
        }
        awaitHeard(known);
        List<String> up = known.stream().filter(observations::isGatewayUp).toList();
        if (up.size() == 1) {
            return up.get(0);
        }
        throw new MirachException(
                        ErrorCode.INVALID_ARGUMENT,
                        up.isEmpty()
                                ? "none of the "
                                        + known.size()
                                        + " gateways is up: name one of "
                                        + String.join(", ", known)
                                : "there are "
                                        + up.size()
                                        + " gateways: name one of "
                                        + String.join(", ", up))
                .withRemedy("add --gateway NAME");
    }

    /** A new leader has heard no gateway yet, and calls each of them up for a while. */
    private void awaitHeard(List<String> gateways) throws InterruptedException {
        while (observations.gatheringMs() <= NodeObservations.GATEWAY_DOWN_MS
                && gateways.stream().anyMatch(g -> observations.gatewayLastSeenMs(g).isEmpty())) {
            observations.awaitNews(POLL_HEARTBEATS_MS);
        }
    }

    /**
     * Removes a gateway and its key, also one that never started, and withdraws its orders to offer
     * volumes.
     *
     * @param force also if it is up or holds volumes: they are taken from it
     */
    public void remove(String name, boolean force) throws InterruptedException {
        ClusterImage image = leader.readyImage();
        boolean registered = image.gateways().containsKey(name);
        boolean tenant = leader.caller().role().isTenant();
        if (tenant) {
            TrustRules.requireRemovable(leader.caller(), name, leader.security().trust());
        }
        TrustCommand revocation = new TrustCommand.Revoke(Role.GATEWAY.kind(), name);
        boolean trusted =
                leader.state()
                        .security()
                        .filter(known -> !revocation.change(known).equals(known))
                        .isPresent();
        if (!registered && !tenant && !(trusted && leader.caller().may(Permission.GRANT))) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_GATEWAY, "no gateway is named '" + name + "'")
                    .withRemedy("mirach gateway ls");
        }
        if (!force) {
            requireGone(image, name);
        }
        String why =
                (tenant ? "its platform" : "an operator")
                        + " removed gateway "
                        + name
                        + " by force";
        // If it announced itself just before losing its key, a tenant could not remove the rest.
        if (force || (tenant && !registered)) {
            leader.change(new NodeCommand.EvictGateway(name, why));
            return;
        }
        if (trusted && !registered) {
            leader.changeTrust(revocation);
        }
        leader.inSteps(() -> withdraw(image, name, why, registered));
    }

    private void withdraw(ClusterImage image, String name, String why, boolean registered) {
        for (VolumeAccess access : image.access().values()) {
            if (access.heldBy(name).isPresent()) {
                leader.change(new AccessCommand.Revoke(access.volume(), name, why));
            } else if (access.exportAt(name).isPresent()) {
                leader.change(new AccessCommand.RemoveExport(access.volume(), name));
            }
        }
        if (registered) {
            leader.change(new NodeCommand.RemoveGateway(name));
        }
    }

    private void requireGone(ClusterImage image, String name) throws InterruptedException {
        for (VolumeId id : image.access().volumesOf(name)) {
            if (image.accessTo(id).hostsAt(name).findAny().isPresent()) {
                throw new MirachException(
                                ErrorCode.VOLUME_IN_USE,
                                "gateway '"
                                        + name
                                        + "' serves "
                                        + image.volumes().find(id).orElseThrow().name()
                                        + " to a host")
                        .withRemedy(
                                "unmap it there; or add --force, which takes this path from the host");
            }
        }
        List<String> held =
                image.access().values().stream()
                        .filter(access -> access.heldBy(name).isPresent())
                        .map(VolumeAccess::volume)
                        .map(image.volumes()::get)
                        .map(Volume::name)
                        .sorted()
                        .toList();
        if (!held.isEmpty()) {
            throw new MirachException(
                            ErrorCode.VOLUME_IN_USE,
                            "gateway '" + name + "' holds " + String.join(", ", held))
                    .withRemedy(
                            "mirach detach "
                                    + held.get(0)
                                    + " --gateway "
                                    + ShellWord.of(name)
                                    + "; or add --force, which takes them from it");
        }
        if (!image.gateways().containsKey(name)) {
            return;
        }
        awaitHeard(List.of(name));
        if (observations.isGatewayUp(name)) {
            throw new MirachException(ErrorCode.CONFLICT, "gateway '" + name + "' is up")
                    .withRemedy(
                            "stop it, and repeat this after "
                                    + NodeObservations.GATEWAY_DOWN_MS / 1000
                                    + " s");
        }
    }
}
