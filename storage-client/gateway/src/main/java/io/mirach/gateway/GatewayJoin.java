package io.mirach.gateway;

import io.mirach.admin.access.JoinRequest;
import io.mirach.admin.access.JoinView;
import io.mirach.admin.access.MachineJoin;
import io.mirach.tls.JoinCode;
import io.mirach.tls.Keyring;
import java.nio.file.Path;
import java.security.PublicKey;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** How a configured gateway joins its cluster. Blocks. */
public final class GatewayJoin {
    private GatewayJoin() {}

    /**
     * @param newKey whether a revoked key was replaced, so that a running gateway must restart
     */
    public record Joined(UUID clusterId, boolean newKey) {}

    /** Uses the join token. The same gateway may repeat this until the token expires. */
    public static Joined redeem(JoinCode code, GatewayConfig config) {
        Keyring keyring = Keyring.open(config.stateDir());
        PublicKey before = keyring.makeKey().getPublic();
        JoinView joined =
                MachineJoin.redeem(
                        code,
                        keyring,
                        own ->
                                new JoinRequest(
                                        code.secret(),
                                        config.name(),
                                        own,
                                        List.of(),
                                        Optional.empty()));
        keyring.join(joined.trust(), joined.certificate());
        return new Joined(
                joined.trust().clusterId(), !before.equals(keyring.makeKey().getPublic()));
    }

    /**
     * A gateway creates this file once it listens and the cluster lists it. Its host has no
     * permission to ask the cluster for that list.
     */
    public static Path registrationMark(Path stateDir) {
        return stateDir.resolve("registered");
    }
}
