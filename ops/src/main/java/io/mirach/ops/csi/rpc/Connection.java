package io.mirach.ops.csi.rpc;

import io.mirach.model.HostOrder;
import io.mirach.model.NvmeAddress;
import java.util.Map;
import java.util.UUID;

/**
 * The publish context: what a node needs of a host order to connect.
 *
 * @param used whether the volume has held data, and so must not be formatted
 */
public record Connection(String subsystem, UUID namespace, NvmeAddress gateway, boolean used) {
    private static final String SUBSYSTEM = "subsystem";
    private static final String NAMESPACE = "namespace";
    private static final String GATEWAY = "gateway";
    private static final String USED = "used";

    public Connection {
        HostOrder.checkHost(subsystem);
    }

    /** Fails with an IllegalArgumentException. */
    public static Connection of(Map<String, String> context) {
        return new Connection(
                field(context, SUBSYSTEM),
                UUID.fromString(field(context, NAMESPACE)),
                NvmeAddress.parse(field(context, GATEWAY)),
                !context.getOrDefault(USED, "false").equals("false"));
    }

    private static String field(Map<String, String> context, String key) {
        return Fields.required("publish_context's " + key, context.getOrDefault(key, ""));
    }

    public Map<String, String> toContext() {
        return Map.of(
                SUBSYSTEM,
                subsystem,
                NAMESPACE,
                namespace.toString(),
                GATEWAY,
                gateway.toString(),
                USED,
                Boolean.toString(used));
    }
}
