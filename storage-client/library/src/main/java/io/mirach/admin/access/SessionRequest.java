package io.mirach.admin.access;

import java.util.Optional;

/** Logs a browser in, by a token or by the code of a link. */
public record SessionRequest(Optional<String> token, Optional<String> code) {
    public SessionRequest {
        if (token.isPresent() == code.isPresent()) {
            throw new IllegalArgumentException("give either a token or the code of a link");
        }
    }

    /** For logs: the secret stays out. */
    @Override
    public String toString() {
        return "a login";
    }
}
