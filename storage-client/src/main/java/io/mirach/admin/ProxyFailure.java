package io.mirach.admin;

import java.io.IOException;
import java.util.Set;

/** A proxy has answered in place of its node, which is away or late. */
final class ProxyFailure extends IOException {
    private static final long serialVersionUID = 1L;
    private static final Set<Integer> NOT_PASSED_ON = Set.of(408, 429, 503);

    private final int status;

    private ProxyFailure(int status) {
        super("a proxy answered with HTTP status " + status);
        this.status = status;
    }

    /** Fails if the answer is such a one. Some proxies have statuses of their own above 504. */
    static void check(Answer answer) throws ProxyFailure {
        if ((answer.status() >= 502 || NOT_PASSED_ON.contains(answer.status()))
                && answer.error().isEmpty()) {
            throw new ProxyFailure(answer.status());
        }
    }

    /** 502 also comes when the node dies with the request in its hands. */
    boolean wasNeverSent() {
        return NOT_PASSED_ON.contains(status);
    }
}
