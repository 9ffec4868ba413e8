package io.mirach.server.admin.health;

import io.mirach.admin.StatusView.Health;
import io.mirach.admin.StatusView.Reason;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** What is wrong with a cluster, as it is found. Not thread-safe. */
final class HealthReasons {
    private final List<Reason> found = new ArrayList<>();

    /**
     * @param remedy the next command to run, or what else to do
     */
    void add(Health severity, String code, String detail, String remedy) {
        add(severity, code, detail, remedy, List.of());
    }

    /**
     * @param items what the detail counts, one by one
     */
    void add(Health severity, String code, String detail, String remedy, List<String> items) {
        found.add(new Reason(severity, code, detail, remedy, items));
    }

    /** The worst first. */
    List<Reason> sorted() {
        return found.stream().sorted(Comparator.comparing(Reason::severity).reversed()).toList();
    }
}
