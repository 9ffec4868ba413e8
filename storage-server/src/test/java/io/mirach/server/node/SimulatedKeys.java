package io.mirach.server.node;

import io.mirach.model.trust.Grant;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.server.node.forming.NodeSecurity;
import io.mirach.server.security.Certificates;
import io.mirach.server.simulation.world.SimulatedScheduler;
import io.mirach.tls.Authenticator;
import io.mirach.tls.Keyring;
import io.mirach.tls.Pem;
import java.nio.file.Path;
import java.security.KeyPair;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * One CA and one certified key for all nodes and seeds. They differ between runs, so no trace may
 * depend on them.
 */
public final class SimulatedKeys {
    private static final UUID CLUSTER = new UUID(0, 0);
    private static final List<String> HOSTS = List.of("127.0.0.1");
    private static final KeyPair KEY = Pem.newKey();
    public static final Authority AUTHORITY =
            Certificates.newAuthority(CLUSTER, Optional.empty(), SimulatedScheduler.START);
    private static final String CERTIFICATE =
            Certificates.issue(
                    AUTHORITY,
                    CLUSTER,
                    Grant.ofNode("node"),
                    KEY.getPublic(),
                    HOSTS,
                    SimulatedScheduler.START);

    private SimulatedKeys() {}

    /** Gives a node a keyring, so that it follows the trust and judges tokens. */
    static NodeSecurity addTo(NodeSecurity open, Path stateDir) {
        Keyring keyring = Keyring.open(stateDir);
        keyring.replaceKey(KEY, CERTIFICATE);
        return new NodeSecurity(
                keyring,
                open.credentials(),
                new Authenticator(keyring, () -> false, open.refusals(), open.clock()::millis),
                open.refusals(),
                HOSTS,
                open.clock(),
                open.logouts());
    }
}
