package io.mirach.backup.format;

import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * A chain's key as it lies in the store.
 *
 * @param proof ties the key to the object's name, so that another chain's cannot take its place
 * @param version names the wrapping key's version to readers that lack it; unauthenticated
 * @param earlier the versions that it succeeds; unauthenticated
 */
public record KeyObject(
        WrappedKey wrapped, String proof, Optional<String> version, List<String> earlier) {
    public static String proofOf(String name, ChainKey key) {
        return HexFormat.of().formatHex(key.derive(new byte[0], name));
    }

    /** Fails with BACKUP_DAMAGED or UNSUPPORTED_VERSION. */
    public static KeyObject parse(String name, byte[] bytes) {
        try {
            JsonNode json = Json.mapper().readTree(bytes);
            Sealed.requireVersion(name, json.required("format").asInt());
            List<String> earlier = new ArrayList<>();
            json.path("earlier").forEach(id -> earlier.add(id.asText()));
            return new KeyObject(
                    new WrappedKey(
                            json.required("key").asText(),
                            json.required("wrapped").asText(),
                            json.required("check").asText()),
                    json.required("proof").asText(),
                    Optional.of(json.path("version").asText())
                            .filter(id -> id.matches("\\w{1,32}")),
                    List.copyOf(earlier));
        } catch (IOException | IllegalArgumentException e) {
            throw Sealed.damaged(name, "holds no wrapped key");
        }
    }

    public byte[] bytes() {
        return Json.mapper()
                .createObjectNode()
                .put("format", Sealed.VERSION)
                .put("key", wrapped.key())
                .put("wrapped", wrapped.wrapped())
                .put("check", wrapped.check())
                .put("proof", proof)
                .put("version", version.orElse(""))
                .<JsonNode>set("earlier", Json.mapper().valueToTree(earlier))
                .toString()
                .getBytes(StandardCharsets.UTF_8);
    }
}
