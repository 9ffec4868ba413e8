package io.mirach.ops.csi.controller;

import io.mirach.admin.AdminClient;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.SessionView;
import io.mirach.model.VolumeLabels;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The cluster, as the token of the moment sees it. Blocks; thread-safe. */
public final class Cluster {
    private static final Logger LOG = LoggerFactory.getLogger(Cluster.class);
    private static final int NAME_DIGITS = 32;

    private final Supplier<AdminClient> connect;
    // Guarded by this.
    private @Nullable AdminClient client;

    /**
     * @param connect reads token and CA from where they are
     */
    public Cluster(Supplier<AdminClient> connect) {
        this.connect = connect;
        this.client = connect.get();
    }

    /** Work that may be repeated from its start. */
    interface Work<T> {
        T with(AdminClient client) throws InterruptedException;
    }

    /** Does it once more if the token is refused, with the one that is in its file by now. */
    <T> T call(Work<T> work) throws InterruptedException {
        try {
            return work.with(client());
        } catch (MirachException e) {
            // A CA that was replaced shows as nodes that cannot be reached.
            if (e.code() == ErrorCode.UNAUTHENTICATED || e.code() == ErrorCode.UNREACHABLE) {
                forget();
            }
            if (e.code() != ErrorCode.UNAUTHENTICATED) {
                throw e;
            }
            return work.with(client());
        }
    }

    private synchronized AdminClient client() {
        if (client == null) {
            client = connect.get();
        }
        // Changes then name ids: one that was given up and comes late spares a name's next owner.
        return client.forOneTask();
    }

    private synchronized void forget() {
        client = null;
    }

    private static SessionView session(AdminClient asked) {
        SessionView found = new AccessClient(asked).session();
        if (found.role() == Role.STRANGER) {
            throw new MirachException(
                            ErrorCode.UNAUTHENTICATED,
                            "the cluster does not accept the driver's token")
                    .withRemedy("give it a new one of the role platform");
        }
        return found;
    }

    /**
     * Mirach's name for what CSI calls so. All projects share the names, hence the project. It
     * holds for that client alone: the next token may be another project's.
     */
    static String nameFor(AdminClient client, String csiName) {
        SessionView caller = session(client);
        String project =
                caller.role().isTenant() ? caller.projects().get(0) : VolumeLabels.DEFAULT_PROJECT;
        return "csi-" + Sha256.ofText(project + "/" + csiName).substring(0, NAME_DIGITS);
    }

    /** Moves the end of the token, if it is of a kind that can. */
    void renewToken() throws InterruptedException {
        call(
                asked -> {
                    if (session(asked).role() == Role.PLATFORM) {
                        LOG.info(
                                "The token lasts until {}",
                                Instant.ofEpochMilli(
                                        new AccessClient(asked).renewOwnToken().expiresAtMs()));
                    }
                    return asked;
                });
    }

    /** Empty if the volume or snapshot is not there. */
    static <T> Optional<T> find(Supplier<T> look) {
        try {
            return Optional.of(look.get());
        } catch (MirachException e) {
            if (e.code() == ErrorCode.NO_SUCH_VOLUME || e.code() == ErrorCode.NO_SUCH_SNAPSHOT) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Makes a change that has nothing to do if its volume or snapshot is not there. */
    void remove(Consumer<AdminClient> removal) throws InterruptedException {
        call(
                asked ->
                        find(
                                () -> {
                                    removal.accept(asked);
                                    return asked;
                                }));
    }
}
