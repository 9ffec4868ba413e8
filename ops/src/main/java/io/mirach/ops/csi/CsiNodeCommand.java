package io.mirach.ops.csi;

import io.mirach.cli.MirachCommand;
import io.mirach.host.Machine;
import io.mirach.host.NvmeHost;
import io.mirach.ops.csi.node.FencedDisks;
import io.mirach.ops.csi.node.NodeService;
import io.mirach.ops.csi.node.Registration;
import io.mirach.ops.csi.rpc.NodeId;
import io.mirach.ops.csi.rpc.Rpc;
import io.mirach.ops.csi.rpc.SocketServer;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mirach csi node}. */
@Command(
        name = "node",
        description = {
            "Run the CSI node plug-in until SIGTERM.",
            "It connects and mounts volumes for the kubelet. Mounted volumes keep"
                    + " working while it is stopped."
        },
        footer = {
            "",
            "Example:",
            "  mirach csi node --socket /csi/csi.sock --node-name worker-1 --state-dir /var/lib/mirach/csi"
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class CsiNodeCommand implements Callable<Integer> {
    @Spec CommandSpec spec;
    @Mixin NodeOptions node;

    @Option(
            names = "--socket",
            required = true,
            paramLabel = "PATH",
            description = "The Unix socket to listen on.")
    Path socket;

    @Option(
            names = "--registration-dir",
            paramLabel = "DIR",
            description = "The kubelet's plugins_registry. Default: do not register.")
    Optional<Path> registrationDir = Optional.empty();

    @Option(
            names = "--kubelet-socket-path",
            paramLabel = "PATH",
            description = "The socket, as the kubelet sees it. Default: the same path.")
    Optional<Path> kubeletSocket = Optional.empty();

    @Override
    public Integer call() throws InterruptedException {
        NodeId id = node.id();
        NvmeHost nvme = new NvmeHost(new Machine(Path.of("/")));
        CompletableFuture<MirachException> failure = new CompletableFuture<>();
        List<SocketServer> servers = new ArrayList<>();
        servers.add(
                new SocketServer(
                        socket,
                        Rpc.identity(),
                        NodeService.of(
                                id, node.stateDir, nvme, MirachCommand.contextOf(spec).clock())));
        // Last, since the kubelet calls at once; and it is closed first.
        registrationDir.ifPresent(
                folder ->
                        servers.add(
                                0,
                                new SocketServer(
                                        folder.resolve(Rpc.DRIVER + "-reg.sock"),
                                        Registration.of(
                                                kubeletSocket.orElse(socket.toAbsolutePath()),
                                                reason -> failure.complete(refusal(reason))))));
        return Serving.run(
                spec,
                new FencedDisks(nvme, id.host()),
                FencedDisks.INTERVAL,
                failure,
                servers.toArray(SocketServer[]::new));
    }

    /** It ends the process, since a kubelet asks again when the socket is new. */
    private static MirachException refusal(String reason) {
        return new MirachException(
                        ErrorCode.INVALID_CONFIG, "the kubelet refuses the plug-in: " + reason)
                .withRemedy("check --kubelet-socket-path, and see the kubelet's log");
    }
}
