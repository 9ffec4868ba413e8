package io.mirach.admin;

import java.io.IOException;

/** A proxy has answered in place of its node, which is away or late. */
final class ProxyFailure extends IOException {
    private static final long serialVersionUID = 1L;
    private static final int REQUEST_TIMEOUT = 408;
    private static final int TOO_MANY_REQUESTS = 429;

    private final int status;

    private ProxyFailure(int status) {
        super("a proxy answered with HTTP status " + status);
        this.status = status;
    }

    /** Fails if the answer is such a one. Some proxies have statuses of their own above 504. */
    static void check(Answer answer) throws ProxyFailure {
        int status = answer.status();
        if ((status >= 502 || status == REQUEST_TIMEOUT || status == TOO_MANY_REQUESTS)
                && answer.error().isEmpty()) {
            throw new ProxyFailure(status);
        }
    }

    /** Any other may come after the node got the request: Envoy answers 503 if it dies then. */
    boolean wasNeverSent() {
        return status == TOO_MANY_REQUESTS;
    }
}
