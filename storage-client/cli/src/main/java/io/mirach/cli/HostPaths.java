package io.mirach.cli;

import io.mirach.admin.HostOrderView;
import io.mirach.admin.HostOrderView.PathView;
import io.mirach.admin.VolumeView;
import io.mirach.model.Attachment;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** How commands show host orders and their paths. */
public final class HostPaths {
    private HostPaths() {}

    /** One row for each path. */
    public static Table table(List<HostOrderView> orders) {
        Table table = new Table("VOLUME", "MODE", "GATEWAY", "PATH", "CONNECTED", "HOST NQN");
        for (HostOrderView order : orders) {
            for (PathView path : order.paths()) {
                table.row(
                        order.volume(),
                        Wording.of(order.mode()),
                        path.gateway(),
                        state(path),
                        path.state().isEmpty() ? "" : path.connected() ? "yes" : "no",
                        order.host());
            }
        }
        return table;
    }

    /** Below other output; nothing if there are no orders. */
    public static void printBelow(List<HostOrderView> orders, PrintWriter out) {
        if (!orders.isEmpty()) {
            out.println();
            table(orders).print(out, "");
        }
    }

    /** {@code NQN (gw1 optimized, gw2 not heard)}. */
    public static String inOneLine(HostOrderView order) {
        return order.paths().stream()
                .map(path -> path.gateway() + " " + state(path))
                .collect(Collectors.joining(", ", order.host() + " (", ")"));
    }

    /** What a dry run adds if a takeover would clear reservations. */
    public static String clearing(VolumeView volume, Attachment.Mode mode, boolean force) {
        return force && mode == Attachment.Mode.READ_WRITE && volume.reservations().isPresent()
                ? ", clearing its NVMe reservations"
                : "";
    }

    public static String state(PathView path) {
        return path.state()
                .map(state -> state.name().toLowerCase(Locale.ROOT).replace('_', '-'))
                .orElse("not heard");
    }
}
