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

    /** Whether the route is missing or the level too low, as opposed to a change being refused. */
    boolean lacksDryRuns() {
        return error().map(ErrorView::toException)
                .map(
                        e ->
                                switch (e.code()) {
                                    case INVALID_ARGUMENT -> status == 404;
                                    case UNSUPPORTED_VERSION ->
                                            String.valueOf(e.getMessage())
                                                    .startsWith(DryRunRequest.SUBJECT);
                                    default -> false;
                                })
                .orElse(status == 404);
    }
}
