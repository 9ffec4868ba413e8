package io.mirach.ops.csi.rpc;

import io.mirach.model.HostOrder;
import io.mirach.model.NvmeAddress;
import java.util.Map;
import java.util.UUID;

/** The publish context: what a node needs of a host order to connect. */
public record Connection(String subsystem, UUID namespace, NvmeAddress gateway) {
    private static final String SUBSYSTEM = "subsystem";
    private static final String NAMESPACE = "namespace";
    private static final String GATEWAY = "gateway";

    public Connection {
        HostOrder.checkHost(subsystem);
    }

    /** Fails with an IllegalArgumentException. */
    public static Connection of(Map<String, String> context) {
        return new Connection(
                field(context, SUBSYSTEM),
                UUID.fromString(field(context, NAMESPACE)),
                NvmeAddress.parse(field(context, GATEWAY)));
    }

    private static String field(Map<String, String> context, String key) {
        return Fields.required("publish_context's " + key, context.getOrDefault(key, ""));
    }

    public Map<String, String> toContext() {
        return Map.of(
                SUBSYSTEM, subsystem, NAMESPACE, namespace.toString(), GATEWAY, gateway.toString());
    }
}
