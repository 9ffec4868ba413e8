package io.mirach.server.admin.openapi;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The Javadoc of records and enums, as {@code src/main/build/ApiComments.java} collected it. */
final class Comments {
    private final Map<String, String> texts = new HashMap<>();

    Comments() {
        try (InputStream file = Comments.class.getResourceAsStream("comments.txt")) {
            // An IDE's build has none.
            if (file != null) {
                new String(file.readAllBytes(), StandardCharsets.UTF_8)
                        .lines()
                        .map(line -> line.split("=", 2))
                        .filter(halves -> !halves[1].isEmpty())
                        .forEach(halves -> texts.put(halves[0], halves[1]));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Optional<String> of(Class<?> type) {
        return Optional.ofNullable(texts.get(type.getCanonicalName()));
    }

    Optional<String> of(Class<?> type, String member) {
        return Optional.ofNullable(texts.get(type.getCanonicalName() + "#" + member));
    }
}
