package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ClusterCalls;
import io.mirach.admin.ExportView;
import io.mirach.admin.GatewayView;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.VolumeView;
import io.mirach.admin.access.AccessClient;
import io.mirach.cli.ChangeCommand;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach gateway rm}. */
@Command(
        name = "rm",
        description = {
            "Remove a gateway permanently, with its exports.",
            "The command is refused while the gateway is up, has volumes attached"
                    + " or is a host's NVMe path. With --force the gateway is fenced: the"
                    + " cluster rejects its further reads and writes. A removed gateway that"
                    + " still runs, or comes back, registers as a new one. In a cluster with"
                    + " authentication, its key is revoked."
        },
        footer = {
            "",
            "Examples:",
            "  mirach gateway rm old-host",
            "  mirach gateway rm old-host --force"
        })
final class GatewayRemoveCommand extends ChangeCommand {
    @Parameters(paramLabel = "NAME", description = "The gateway.")
    String name;

    @Option(
            names = "--force",
            description = "Remove the gateway even if it is up or has volumes attached.")
    boolean force;

    /** What the cluster knows of the gateway, and what it has to offer by NBD and to hosts. */
    private record Known(GatewayView gateway, List<String> ordered, List<HostOrderView> hosts) {
        boolean isUp() {
            return gateway.state() == GatewayView.State.UP;
        }

        String loses() {
            List<String> withdrawn =
                    ordered.stream().filter(v -> !gateway.volumes().contains(v)).toList();
            return listed("taken from it", gateway.volumes())
                    + listed("no longer to be offered by it", withdrawn)
                    + listed("hosts lose one of two paths to", mappedBy(2))
                    + listed("hosts lose their only path to", mappedBy(1));
        }

        private List<String> mappedBy(int paths) {
            return hosts.stream()
                    .filter(order -> order.paths().size() == paths)
                    .map(HostOrderView::volume)
                    .distinct()
                    .toList();
        }

        private static String listed(String what, List<String> volumes) {
            return volumes.isEmpty() ? "" : "; " + what + ": " + String.join(", ", volumes);
        }
    }

    @Override
    protected List<AdminCall> requests() {
        return List.of(ClusterCalls.removeGateway(name, force));
    }

    /** Whether it has only a key or a code, as a backup worker that listens nowhere. */
    private boolean isUnannounced(AdminClient client) {
        if (client.gateways().stream().anyMatch(gateway -> gateway.name().equals(name))) {
            return false;
        }
        try {
            return new AccessClient(client)
                    .all().stream()
                            .anyMatch(
                                    each ->
                                            each.role() == Role.GATEWAY
                                                    && each.name().equals(name));
        } catch (MirachException e) {
            if (e.code().handling() != ErrorCode.Handling.FAIL) {
                throw e;
            }
            // The cluster has no keys, or the caller may not see them.
            return false;
        }
    }

    private Known look(AdminClient client) {
        GatewayView gateway =
                client.gateways().stream()
                        .filter(g -> g.name().equals(name))
                        .findFirst()
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                ErrorCode.NO_SUCH_GATEWAY,
                                                "no gateway is named '" + name + "'"));
        List<VolumeView> volumes = client.volumes();
        List<String> ordered =
                volumes.stream()
                        .filter(
                                v ->
                                        v.exports().stream()
                                                .map(ExportView::gateway)
                                                .anyMatch(name::equals))
                        .map(VolumeView::name)
                        .toList();
        List<HostOrderView> hosts =
                volumes.stream()
                        .flatMap(v -> v.hosts().stream())
                        .filter(
                                order ->
                                        order.paths().stream()
                                                .anyMatch(path -> path.gateway().equals(name)))
                        .toList();
        return new Known(gateway, ordered, hosts);
    }

    @Override
    protected List<AdminCall> changes(AdminClient client) {
        if (!isUnannounced(client)) {
            look(client);
        }
        return requests();
    }

    @Override
    protected String check(AdminClient client) {
        if (isUnannounced(client)) {
            return "remove gateway " + name;
        }
        return "remove gateway " + name + look(client).loses();
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) {
        if (isUnannounced(client)) {
            client.removeGateway(name, force);
            out.println("gateway " + name + " is removed");
            return;
        }
        Known known = look(client);
        client.removeGateway(name, force);
        out.println("gateway " + name + " is removed" + known.loses());
        if (known.isUp()) {
            out.println("it was up a moment ago: unless it is stopped, it registers again");
        }
    }
}
