package io.mirach.ops.csi.rpc;

import io.mirach.host.HostIdentity;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Keyring;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.KeyPair;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * What the kubelet calls a node: {@code NAME:SHA256}, with the digest of its gateway's key. That is
 * all that the controller learns of a node, so the names of gateway and host are derived from it.
 */
public record NodeId(String name, String keySha256) {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,252}");
    private static final Pattern GATEWAY = Pattern.compile("csi-.+-[0-9a-f]{16}");
    // The kubelet takes ids of up to 256 bytes.
    private static final int NAME_CHARS = 128;
    private static final int GATEWAY_DIGITS = 16;

    /** Makes the key, if the gateway has none yet. Fails with a MirachException. */
    public static NodeId of(String name, Path stateDir) {
        if (!NAME.matcher(name).matches()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "a node's name must match " + NAME + ": '" + name + "'")
                    .withRemedy("give the name that Kubernetes has for this node");
        }
        KeyPair key = Keyring.open(stateDir).makeKey();
        return new NodeId(
                name.substring(0, Math.min(name.length(), NAME_CHARS)),
                Sha256.ofKey(key.getPublic()));
    }

    /** Empty if it has not that form. */
    public static Optional<NodeId> parse(String text) {
        String[] parts = text.split(":", -1);
        return parts.length == 2
                        && NAME.matcher(parts[0]).matches()
                        && parts[0].length() <= NAME_CHARS
                        && Sha256.isDigest(parts[1])
                ? Optional.of(new NodeId(parts[0], parts[1]))
                : Optional.empty();
    }

    /** Whether {@link #gateway} may have made that name. */
    public static boolean namesGateway(String name) {
        return GATEWAY.matcher(name).matches();
    }

    /** A node that is installed anew has another key, and so is another gateway. */
    public String gateway() {
        return "csi-" + name + "-" + keySha256.substring(0, GATEWAY_DIGITS);
    }

    /** Whether that is the gateway of a node of this name, with whatever key. */
    public boolean hadGateway(String gateway) {
        // A name that was cut may be several nodes'.
        return name.length() < NAME_CHARS
                && gateway.matches(Pattern.quote("csi-" + name + "-") + "[0-9a-f]{16}");
    }

    /** Not that of /etc/nvme: cloned machines share it. */
    public HostIdentity host() {
        UUID id = UUID.nameUUIDFromBytes(toString().getBytes(StandardCharsets.UTF_8));
        return new HostIdentity("nqn.2014-08.org.nvmexpress:uuid:" + id, id);
    }

    @Override
    public String toString() {
        return name + ":" + keySha256;
    }
}
