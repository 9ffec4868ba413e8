package io.mirach.admin;

import io.mirach.model.HostOrder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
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
        return calls.one(
                AdminCall.post(path + "?wait=" + patience.toSeconds() + "s", request),
                HostOrderView.class);
    }

    /** Returns once the host is fenced in every placement group, whatever order it has, or none. */
    public void withdraw(String volume, String host) {
        calls.call(AdminCall.delete(path(volume, host)));
    }

    /**
     * The same for this order alone, however late the request comes. Fails with CONFLICT if its
     * host has another.
     */
    public void withdraw(HostOrderView order) {
        withdraw(order.volume(), order.host(), order.subsystem());
    }

    /**
     * The same for the host's order in that view. If it has none there, this only awaits its fence.
     */
    public void withdraw(VolumeView seen, String host) {
        withdraw(
                seen.name(),
                host,
                seen.hosts().stream()
                        .filter(order -> order.host().equals(host))
                        .map(HostOrderView::subsystem)
                        .findFirst()
                        .orElse(""));
    }

    private void withdraw(String volume, String host, String subsystem) {
        calls.call(
                AdminCall.delete(
                        path(volume, host)
                                + "?subsystem="
                                + URLEncoder.encode(subsystem, StandardCharsets.UTF_8)));
    }

    private static String path(String volume, String host) {
        return Routes.path(Routes.VOLUME_HOST, volume).replace("{host}", HostOrder.checkHost(host));
    }
}
