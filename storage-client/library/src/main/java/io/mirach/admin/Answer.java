package io.mirach.admin;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.mirach.protocol.Json;
import java.util.Optional;

/**
 * What a node answers to an {@link AdminCall}.
 *
 * @param link the header of that name
 */
record Answer(int status, Optional<String> link, String body) {
    /** The body, if it is a node's error. Proxies answer with HTML, or with JSON of their own. */
    Optional<ErrorView> error() {
        try {
            return Optional.ofNullable(Json.mapper().readValue(body, ErrorView.class))
                    .filter(error -> error.code().matches("[A-Z_]+"));
        } catch (JsonProcessingException foreign) {
            return Optional.empty();
        }
    }
}
