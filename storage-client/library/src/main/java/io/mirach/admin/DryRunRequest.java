package io.mirach.admin;

import io.mirach.protocol.Json;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Changes to check without making them.
 *
 * @param calls 1 to 1,000; each is checked as if those before it had been made
 */
public record DryRunRequest(List<Call> calls) {
    public static final int MAX_CALLS = 1000;

    /**
     * A request as it would be sent.
     *
     * @param method POST or DELETE
     * @param path with its query
     * @param body its JSON, as a string
     * @param headers If-Match, If-None-Match and Idempotency-Key
     */
    public record Call(
            String method,
            String path,
            Optional<String> body,
            Optional<Map<String, String>> headers) {
        public Call {
            Objects.requireNonNull(method, "method");
            Objects.requireNonNull(path, "path");
            Objects.requireNonNull(body, "body");
            headers = headers.map(Map::copyOf);
        }

        static Call of(AdminCall call) {
            return new Call(
                    call.method(),
                    call.path(),
                    call.body().map(body -> Json.mapper().valueToTree(body).toString()),
                    Optional.empty());
        }
    }

    public DryRunRequest {
        calls = List.copyOf(Objects.requireNonNull(calls, "calls"));
        if (calls.isEmpty() || calls.size() > MAX_CALLS) {
            throw new IllegalArgumentException("a dry run takes 1 to " + MAX_CALLS + " calls");
        }
    }
}
