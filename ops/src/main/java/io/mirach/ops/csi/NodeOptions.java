package io.mirach.ops.csi;

import io.mirach.ops.csi.rpc.NodeId;
import java.nio.file.Path;
import picocli.CommandLine.Option;

/** By these a node's gateway and plug-in agree on who they are. */
final class NodeOptions {
    @Option(
            names = "--node-name",
            required = true,
            paramLabel = "NAME",
            description = "What Kubernetes calls this node.")
    String name = "";

    @Option(
            names = "--state-dir",
            required = true,
            paramLabel = "DIR",
            description =
                    "The gateway's folder on the host. Its key is made there if it is missing.")
    Path stateDir = Path.of("");

    NodeId id() {
        return NodeId.of(name, stateDir);
    }
}
