package io.mirach.admin.access;

import java.util.List;

/**
 * How well a cluster is guarded.
 *
 * @param warnings what an administrator should know of it, one line each
 */
public record SecurityView(State state, List<String> warnings) {
    /** A cluster of the first release goes through these in their order. */
    public enum State {
        /** No keys; everybody may do everything. */
        OPEN,
        /** Nodes use TLS, and credentials can be given. Callers without one are still served. */
        SECURED,
        CLOSED
    }

    public SecurityView {
        warnings = List.copyOf(warnings);
    }
}
