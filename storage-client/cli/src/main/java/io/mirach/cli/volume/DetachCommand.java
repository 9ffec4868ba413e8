package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.HostClient;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.VolumeView;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** {@code mirach detach}. */
@Command(
        name = "detach",
        description = {
            "Detach a volume from a gateway.",
            "The command waits until the gateway has released the volume. If the"
                    + " gateway does not, --force fences it: the cluster rejects its further"
                    + " reads and writes.",
            "Detaching one gateway ends a live migration, and the other gateway"
                    + " keeps the volume.",
            "A host's NVMe mapping is revoked only with --host, which does not"
                    + " wait for the host. If the host is running, prefer 'mirach unmap"
                    + " VOLUME' there."
        },
        footer = {
            "",
            "Examples:",
            "  mirach detach vm1",
            "  mirach detach vm1 --force",
            "  mirach detach cluster-disk --gateway host7",
            "  mirach detach vm1 --host nqn.2026-01.com.example:host7"
        })
public final class DetachCommand extends EndAttachmentCommand {
    @Option(
            names = "--force",
            description = "Fence the gateway instead of waiting for it to release the volume.")
    boolean force;

    @Option(
            names = "--host",
            paramLabel = "NQN",
            description =
                    "Revoke this host's mapping and fence the host; see 'mirach"
                            + " attachment ls'. Succeeds even if there is no mapping. Can be given"
                            + " several times.")
    List<String> hosts = List.of();

    @Override
    protected boolean forced() {
        return force;
    }

    @Override
    protected List<AdminCall> requests() {
        List<AdminCall> ofGateway = super.requests();
        if (hosts.isEmpty()) {
            return ofGateway;
        }
        if (gateway.isPresent()) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--host and --gateway exclude each other: a host loses all its paths");
        }
        try {
            return hosts.stream()
                    .distinct()
                    .map(host -> VolumeAdminCalls.withdrawHost(name, host))
                    .toList();
        } catch (IllegalArgumentException e) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "--host: " + e.getMessage(), e)
                    .withRemedy("mirach volume show " + name);
        }
    }

    @Override
    protected List<AdminCall> changes(AdminClient client) {
        return hosts.isEmpty() ? super.changes(client) : requests();
    }

    @Override
    protected String check(AdminClient client) {
        if (hosts.isEmpty()) {
            return super.check(client);
        }
        VolumeView volume = client.volume(name);
        return hosts.stream()
                .distinct()
                .map(
                        host ->
                                isMapped(volume, host)
                                        ? "take volume "
                                                + name
                                                + " from host "
                                                + host
                                                + ", which is fenced"
                                        : "find that volume "
                                                + name
                                                + " is not mapped for host "
                                                + host)
                .collect(Collectors.joining(", and "));
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
        if (hosts.isEmpty()) {
            super.change(client, out);
            return;
        }
        VolumeView volume = client.volume(name);
        for (String host : hosts.stream().distinct().toList()) {
            // Also without an order: an earlier withdrawal may not have fenced it yet.
            new HostClient(client).withdraw(name, host);
            out.println(
                    isMapped(volume, host)
                            ? "volume " + name + " is taken from host " + host + ", which is fenced"
                            : "volume " + name + " is not mapped for host " + host);
            out.flush();
        }
    }

    private static boolean isMapped(VolumeView volume, String host) {
        return volume.hosts().stream().anyMatch(order -> order.host().equals(host));
    }
}
