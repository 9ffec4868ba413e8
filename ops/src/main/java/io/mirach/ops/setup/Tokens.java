package io.mirach.ops.setup;

import io.mirach.admin.AdminClient;
import io.mirach.admin.access.JoinCheckView;
import io.mirach.admin.access.MachineJoin;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Credentials;
import io.mirach.tls.JoinCode;
import io.mirach.tls.Keyring;
import java.nio.file.Path;
import java.util.UUID;

/** What nodes and gateways do alike with a join token. */
final class Tokens {
    private Tokens() {}

    static JoinCheckView check(JoinCode token) {
        try {
            return MachineJoin.check(token);
        } catch (MirachException e) {
            throw e.code() == ErrorCode.UNREACHABLE
                    ? e.withRemedy(
                            "check that these nodes run, and that their firewalls allow TCP 7480 to 7482. If the first node has the wrong address, run 'mirach setup --address HOST' there for new tokens")
                    : e;
        }
    }

    static boolean isFrom(Trust cluster, JoinCode token) {
        return token.contacts().values().stream().anyMatch(cluster::isNode);
    }

    /**
     * A script may repeat its join long after the token has expired. Returns the cluster's id if
     * this machine belongs to the token's cluster, and else throws the refusal.
     */
    static UUID joinedEarlier(
            Machine machine, Path stateDir, JoinCode token, MirachException refusal) {
        Trust trust =
                Keyring.open(stateDir)
                        .trust()
                        .filter(
                                known ->
                                        refusal.code() == ErrorCode.UNAUTHENTICATED
                                                && isFrom(known, token))
                        .orElseThrow(() -> refusal);
        try {
            // The cluster refuses this call if it has revoked the machine's key.
            new AdminClient(token.endpoints(), Credentials.ofMachine(Keyring.open(stateDir)))
                    .cluster();
        } catch (MirachException also) {
            refusal.addSuppressed(also);
            throw refusal;
        }
        machine.tell(
                "warning: the token is no longer valid, but this machine has already joined its cluster");
        return trust.clusterId();
    }
}
