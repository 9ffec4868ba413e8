package io.mirach.admin;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/**
 * Speaks the API's part about host orders. It blocks and fails as its {@link AdminClient} does.
 * Each change names the volume's revision.
 */
public final class HostClient {
    // Each refusal is another's success, and a volume has at most that many hosts.
    private static final int ATTEMPTS = 256;

    private final AdminClient client;
    private final AdminCalls calls;

    public HostClient(AdminClient client) {
        this.client = client;
        this.calls = client.calls();
    }

    public List<HostOrderView> all() {
        return calls.all(Routes.HOSTS, HostOrderView.class);
    }

    /**
     * A forced order is refused with STALE_REVISION if another user comes first, who would lose the
     * volume.
     *
     * @param patience how long to wait until a gateway serves the volume; the order stands anyway
     */
    public HostOrderView order(String volume, HostOrderRequest request, Duration patience) {
        return request.force()
                ? order(client.volume(volume), request, patience)
                : amongOthers(volume, seen -> order(seen, request, patience));
    }

    /**
     * The same, but fails with STALE_REVISION unless the volume still has the users of that view.
     */
    public HostOrderView order(VolumeView seen, HostOrderRequest request, Duration patience) {
        return calls.one(
                VolumeAdminCalls.orderHost(seen.name(), request)
                        .with("wait", patience.toSeconds() + "s")
                        .asOf(seen),
                HostOrderView.class);
    }

    /**
     * Maps exclusively, but beside the one host that has the volume: the new host's first write
     * fences that one. UNSUPPORTED_VERSION below level 7.
     */
    public HostOrderView migrate(String volume, HostOrderRequest request, Duration patience) {
        AdminCall order =
                VolumeAdminCalls.migrateHost(volume, request)
                        .with("wait", patience.toSeconds() + "s");
        try {
            return amongOthers(volume, seen -> calls.one(order.asOf(seen), HostOrderView.class));
        } catch (MirachException e) {
            // Release 0.6.0 has no code of its own for an unknown field.
            if (e.code() == ErrorCode.INVALID_ARGUMENT
                    && String.valueOf(e.getMessage()).contains("'migrate' is unknown")) {
                throw new MirachException(
                                ErrorCode.UNSUPPORTED_VERSION,
                                "the cluster's release cannot migrate a mapping",
                                e)
                        .withRemedy("upgrade all nodes, then run 'mirach cluster upgrade'");
            }
            throw e;
        }
    }

    /** Returns once the host is fenced in every placement group, whatever order it has, or none. */
    public void withdraw(String volume, String host) {
        AdminCall withdrawal = VolumeAdminCalls.withdrawHost(volume, host);
        amongOthers(volume, seen -> calls.call(withdrawal.asOf(seen)));
    }

    /** Makes the change again while those of other hosts come first. */
    private <T> T amongOthers(String volume, Function<VolumeView, T> change) {
        for (int attempt = 1; ; attempt++) {
            try {
                return change.apply(client.volume(volume));
            } catch (MirachException e) {
                if (e.code() != ErrorCode.STALE_REVISION || attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }
}
