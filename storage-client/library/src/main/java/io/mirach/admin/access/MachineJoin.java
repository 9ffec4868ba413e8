package io.mirach.admin.access;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.JoinCode;
import io.mirach.tls.Keyring;
import io.mirach.tls.Pem;
import java.security.KeyPair;
import java.util.function.Function;

/** How a node or gateway uses its code. Blocks. */
public final class MachineJoin {
    // Each waits some seconds at the leader. Together they outlast a node's end and the elections.
    private static final int MAX_CHECKS = 8;

    private MachineJoin() {}

    /** As {@link AccessClient#checkJoin}, and waits if the token's node has only just stopped. */
    public static JoinCheckView check(JoinCode code) {
        for (int checks = 1; ; checks++) {
            try {
                // A new connection each time: an unauthenticated one is closed after five seconds.
                return AccessClient.of(code).checkJoin(new JoinCheckRequest(code.secret()));
            } catch (MirachException e) {
                if (e.code() != ErrorCode.NOT_READY || checks == MAX_CHECKS) {
                    throw e;
                }
            }
        }
    }

    /**
     * Has the cluster trust the keyring's key, or a new one if it has revoked that.
     *
     * @param request for a public key in PEM
     */
    public static JoinView redeem(
            JoinCode code, Keyring keyring, Function<String, JoinRequest> request) {
        Function<KeyPair, JoinView> join =
                key -> AccessClient.of(code).join(request.apply(Pem.of(key.getPublic())));
        try {
            return join.apply(keyring.makeKey());
        } catch (MirachException e) {
            if (e.code() != ErrorCode.FORBIDDEN) {
                throw e;
            }
        }
        KeyPair next = Pem.newKey();
        JoinView joined = join.apply(next);
        keyring.replaceKey(next, joined.certificate());
        return joined;
    }
}
