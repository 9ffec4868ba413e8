package io.mirach.admin.access;

import java.util.Optional;

/** An order that has no more to say than whether it overrules what stands in its way. */
public record ForceRequest(Optional<Boolean> force) {
    public static ForceRequest of(boolean force) {
        return new ForceRequest(Optional.of(force));
    }
}
