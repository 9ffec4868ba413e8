package io.mirach.admin;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Optional;

/**
 * One call of the admin API, not yet sent.
 *
 * @param method GET, POST or DELETE
 * @param path with its parameters filled in
 * @param body a record of this package
 * @param isRepeatable whether doing it twice is as good as once, so that it may be sent again
 *     anywhere when no answer came
 */
public record AdminCall(String method, String path, Optional<Object> body, boolean isRepeatable) {
    public AdminCall {
        Objects.requireNonNull(method, "method");
        Objects.requireNonNull(path, "path");
        Objects.requireNonNull(body, "body");
    }

    public static AdminCall get(String path) {
        return new AdminCall("GET", path, Optional.empty(), true);
    }

    public static AdminCall post(String path, Object body) {
        return new AdminCall("POST", path, Optional.of(body), false);
    }

    /** A change that may be repeated. */
    public static AdminCall repeatablePost(String path, Object body) {
        return new AdminCall("POST", path, Optional.of(body), true);
    }

    /** A change that the path says all about. */
    public static AdminCall post(String path) {
        return new AdminCall("POST", path, Optional.empty(), false);
    }

    public static AdminCall delete(String path) {
        return new AdminCall("DELETE", path, Optional.empty(), false);
    }

    /**
     * The same, unless that volume has another {@link VolumeView#revision} by then. So it undoes
     * nothing if it is given up and comes late.
     */
    AdminCall asOf(VolumeView seen) {
        return seen.revision().map(revision -> with("revision", revision)).orElse(this);
    }

    AdminCall with(String parameter, String value) {
        String query = parameter + "=" + URLEncoder.encode(value, StandardCharsets.UTF_8);
        return new AdminCall(
                method, path + (path.contains("?") ? "&" : "?") + query, body, isRepeatable);
    }

    /** Whether it changes nothing. */
    public boolean isRead() {
        return method.equals("GET");
    }
}
