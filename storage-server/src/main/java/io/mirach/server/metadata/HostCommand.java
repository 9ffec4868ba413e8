package io.mirach.server.metadata;

import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Epoch;
import io.mirach.model.HostOrder;
import io.mirach.model.VolumeId;
import io.mirach.protocol.cluster.Reserve;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Changes of host orders, and of the attachments that gateways hold for hosts. */
public sealed interface HostCommand extends MetaCommand {
    /**
     * Gives a host an order, or its order other gateways and addresses.
     *
     * @param random what a new subsystem's name is made of
     * @param force revoke whoever is in the way, first of all
     * @param expired as in {@link AccessCommand.Attach}
     */
    record Order(
            VolumeId volume,
            String host,
            Attachment.Mode mode,
            List<String> gateways,
            List<String> addresses,
            UUID random,
            boolean force,
            List<Epoch> expired)
            implements HostCommand {
        public Order {
            HostOrder.checkHost(host);
        }

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return Revisions.raised(
                    state, volume, HostChanges.order(state, image, this, Optional.empty(), false));
        }
    }

    /** An order whose host must authenticate. The secrets replace any that it had. */
    record OrderWithSecrets(Order order, StoredHostSecrets secrets) implements HostCommand {
        @Override
        public int level() {
            return secrets.areSealed() ? ClusterLevel.SAFE_DEFAULTS : 0;
        }

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return Revisions.raised(
                    state,
                    order.volume(),
                    HostChanges.order(state, image, order, Optional.of(secrets), false));
        }

        @Override
        public String described() {
            return order.described() + " with secrets";
        }
    }

    /** An exclusive order that may stand beside one other host's, as a migration from that host. */
    record Migrate(Order order, Optional<StoredHostSecrets> secrets) implements HostCommand {
        @Override
        public int level() {
            return ClusterLevel.SAFE_DEFAULTS;
        }

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return Revisions.raised(
                    state, order.volume(), HostChanges.order(state, image, order, secrets, true));
        }

        @Override
        public String described() {
            return order.described()
                    + " as a migration"
                    + (secrets.isPresent() ? ", with secrets" : "");
        }
    }

    /** Ends a host's order and its attachment, if it has any. */
    record Withdraw(VolumeId volume, String host) implements HostCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return Revisions.raised(state, volume, HostChanges.withdraw(state, image, this));
        }
    }

    /** Reply: the epoch. See {@link io.mirach.protocol.cluster.TakeOver}. */
    record TakeOver(
            VolumeId volume,
            UUID subsystem,
            Optional<Epoch> replaces,
            String gateway,
            String host,
            String ownerProofSha256,
            long grantedAtMs)
            implements HostCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return HostChanges.takeOver(state, image, this);
        }
    }

    /** A host's reservation command. */
    record ChangeReservations(Reserve request) implements HostCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ReservationChanges.apply(state, image, request);
        }
    }
}
