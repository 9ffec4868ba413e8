package io.mirach.ops.storagepod;

import io.mirach.admin.AdminClient;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.GrantRequest;
import io.mirach.gateway.GatewayConfig;
import io.mirach.gateway.GatewayJoin;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.JoinCode;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How the chart's backup workers join. They keep nothing, so each new pod joins with a new key, as
 * in {@link Joining}. They have a Secret of their own, so that none can join as a node. Blocks.
 */
final class BackupWorkers {
    static final String SECRET = "mirach-backup";
    private static final Logger LOG = LoggerFactory.getLogger(BackupWorkers.class);

    private BackupWorkers() {}

    /** For the metadata leader. */
    static void admit(AdminClient admin, Entries secret) {
        for (String name : List.copyOf(secret.all().keySet())) {
            if (name.matches("mirach-backup-[0-9]{1,4}")
                    && secret.get(name).equals(Optional.of(Joining.REQUESTED))) {
                GrantRequest request =
                        new GrantRequest(
                                Role.GATEWAY,
                                name,
                                List.of(),
                                List.of(),
                                OptionalLong.empty(),
                                Optional.of(true),
                                Optional.empty(),
                                Optional.of(true));
                secret.put(name, new AccessClient(admin).invite(request).code());
                LOG.info("Invited backup worker {}", name);
            }
        }
    }

    /** Takes a worker's next step, and returns whether it has joined. */
    static boolean join(GatewayConfig worker, Entries secret) {
        String token = secret.get(worker.name()).orElse(Joining.REQUESTED);
        if (token.equals(Joining.REQUESTED)) {
            secret.put(worker.name(), Joining.REQUESTED);
            return false;
        }
        try {
            GatewayJoin.redeem(JoinCode.parse(Role.GATEWAY.kind(), token), worker);
        } catch (MirachException e) {
            // It has expired, an earlier pod has used it, or the nodes have new keys.
            if (e.code() != ErrorCode.NOT_READY) {
                secret.put(worker.name(), Joining.REQUESTED);
            }
            throw e;
        }
        secret.remove(worker.name());
        return true;
    }
}
