package io.mirach.server.admin;

import io.mirach.server.admin.http.Route;
import io.mirach.server.admin.openapi.OpenApi;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** {@code openapi.json}. It is made at its first use, which is not a node's start. Thread-safe. */
public final class ApiDescription {
    private static byte[] made = new byte[0];

    private ApiDescription() {}

    /** What is described. */
    public static List<Route> routes() {
        return ApiRoutes.all().table();
    }

    static synchronized InputStream open() {
        if (made.length == 0) {
            made = (OpenApi.of(routes()).toPrettyString() + "\n").getBytes(StandardCharsets.UTF_8);
        }
        return new ByteArrayInputStream(made);
    }

    /** Writes it to a new file, for {@code ops/package}. */
    public static void main(String[] args) throws IOException {
        Files.copy(open(), Path.of(args[0]));
    }
}
