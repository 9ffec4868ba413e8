package io.mirach.ops.csi.node;

import io.grpc.ServerServiceDefinition;
import io.mirach.ops.csi.rpc.Rpc;
import io.mirach.ops.csi.wire.PluginInfo;
import io.mirach.ops.csi.wire.RegistrationStatus;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the kubelet calls when a socket appears in its folder plugins_registry. */
public final class Registration {
    private static final Logger LOG = LoggerFactory.getLogger(Registration.class);

    private Registration() {}

    /**
     * @param endpoint the plug-in's socket, as the kubelet sees it
     * @param onRefusal gets the kubelet's reason
     */
    public static ServerServiceDefinition of(Path endpoint, Consumer<String> onRefusal) {
        return new Rpc("pluginregistration.Registration")
                .constant(
                        "GetInfo",
                        PluginInfo.newBuilder()
                                .setType("CSIPlugin")
                                .setName(Rpc.DRIVER)
                                .setEndpoint(endpoint.toString())
                                .addSupportedVersions("1.0.0")
                                .build())
                .order(
                        "NotifyRegistrationStatus",
                        RegistrationStatus.getDefaultInstance(),
                        status -> {
                            if (status.getPluginRegistered()) {
                                LOG.info("Registered with the kubelet");
                            } else {
                                onRefusal.accept(status.getError());
                            }
                        })
                .build();
    }
}
