package io.mirach.admin;

import io.mirach.model.HostOrder;
import java.time.Duration;
import java.util.List;

/** Speaks the API's part about host orders. It blocks and fails as its {@link AdminClient} does. */
public final class HostClient {
    private final AdminCalls calls;

    public HostClient(AdminClient client) {
        this.calls = client.calls();
    }

    public List<HostOrderView> all() {
        return calls.all(Routes.HOSTS, HostOrderView.class);
    }

    /**
     * @param patience how long to wait until a gateway serves the volume; the order stands anyway
     */
    public HostOrderView order(String volume, HostOrderRequest request, Duration patience) {
        String path = Routes.path(Routes.VOLUME_HOSTS, volume);
        return calls.atRevision(
                volume,
                AdminCall.post(path + "?wait=" + patience.toSeconds() + "s", request),
                call -> calls.one(call, HostOrderView.class));
    }

    /** Returns once the host is fenced in every placement group, whatever order it has, or none. */
    public void withdraw(String volume, String host) {
        String path =
                Routes.path(Routes.VOLUME_HOST, volume)
                        .replace("{host}", HostOrder.checkHost(host));
        calls.atRevision(volume, AdminCall.delete(path), calls::call);
    }
}
