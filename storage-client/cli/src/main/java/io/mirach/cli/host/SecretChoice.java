package io.mirach.cli.host;

import io.mirach.admin.HostOrderRequest;
import io.mirach.admin.HostOrderView;
import io.mirach.host.NvmeHost;
import io.mirach.model.HostSecrets;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Whether and how {@code mirach map} authenticates.
 *
 * @param secrets for the kernel and the order. A connected disk keeps those that it has, since
 *     Linux removes a disk whose secret is refused. The order gets them again: a rekey may have
 *     lost them.
 * @param whyNone empty if there are secrets
 */
record SecretChoice(Optional<HostSecrets> secrets, String whyNone) {
    /**
     * @param before the host's order, whose secrets a new one would inherit
     * @param stays false if it is going to get a new one
     * @param kept whether mirach-disks may connect the disk at any time, with its former options
     */
    static SecretChoice of(
            NvmeHost kernel,
            Optional<HostOrderView> before,
            boolean stays,
            boolean kept,
            boolean declined,
            Supplier<HostSecrets> stored) {
        Optional<HostOrderView> staying = before.filter(order -> stays);
        boolean required = before.filter(HostOrderView::authenticated).isPresent();
        Optional<NvmeHost.Controller> connected =
                staying.flatMap(
                        order -> kernel.controllers(order.subsystem()).stream().findFirst());
        String whyNone;
        if (declined) {
            whyNone = "--no-authentication was given";
        } else if (!kernel.canAuthenticate()) {
            whyNone = "this kernel lacks DH-HMAC-CHAP";

        } else if (connected.isEmpty() && (required || staying.isEmpty() || !kept)) {
            return new SecretChoice(Optional.of(stored.get()), "");
        } else {
            Optional<HostSecrets> used = connected.flatMap(kernel::secretsOf);
            if (required && used.isPresent()) {
                return new SecretChoice(used, "");
            }
            whyNone = "the device stays without a secret until it is unmapped";
        }
        if (required) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "the mapping requires authentication, but " + whyNone)
                    .withRemedy("unmap the volume, and map it again");
        }
        return new SecretChoice(Optional.empty(), whyNone);
    }

    HostOrderRequest addTo(HostOrderRequest request) {
        return secrets.map(request::with).orElse(request);
    }

    /** Over the network, every user of this host could connect to a mapping without a secret. */
    MirachException refusalOverNetwork() {
        return new MirachException(
                        ErrorCode.INVALID_ARGUMENT, "the mapping would have no secret: " + whyNone)
                .withRemedy(
                        "use a gateway on this host; or, if every user of this host may access the"
                                + " volume, add --no-authentication; see docs/nvme.md#authentication");
    }
}
