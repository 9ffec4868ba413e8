package io.mirach.gateway;

import io.mirach.os.LocalPeers;
import io.mirach.os.SystemUsers;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Who gets a gateway's metrics. They name volumes, and no token can guard them: it would be shown
 * to a hypervisor, which may have been taken over.
 *
 * @param user of this host, beside root and the gateway's user and group
 * @param closed whether other hosts get none now
 */
@NullMarked
record MetricsReaders(LocalPeers peers, Optional<String> user, BooleanSupplier closed) {
    /** Blocks. */
    boolean admit(InetSocketAddress remote, InetSocketAddress local) {
        try {
            LocalPeers.Owner owner = peers.ownerTrustingGroup(remote, local).join();
            if (!owner.onThisHost()) {
                return !closed.getAsBoolean();
            }
            return owner.trusted()
                    || (user.isPresent()
                            && owner.uid().equals(OptionalInt.of(SystemUsers.uidOf(user.get()))));
        } catch (IOException | CompletionException unknown) {
            return false;
        }
    }
}
