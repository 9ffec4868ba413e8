package io.mirach.backup.format;

import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/**
 * A chain's key as it lies in the store.
 *
 * @param proof ties the key to the object's name, so that another chain's cannot take its place
 */
public record KeyObject(WrappedKey wrapped, String proof) {
    public static KeyObject of(String name, WrappedKey wrapped, ChainKey key) {
        return new KeyObject(wrapped, HexFormat.of().formatHex(key.derive(new byte[0], name)));
    }

    /** Fails with BACKUP_DAMAGED or UNSUPPORTED_VERSION. */
    public static KeyObject parse(String name, byte[] bytes) {
        try {
            JsonNode json = Json.mapper().readTree(bytes);
            Sealed.requireVersion(name, json.required("format").asInt());
            return new KeyObject(
                    new WrappedKey(
                            json.required("key").asText(),
                            json.required("wrapped").asText(),
                            json.required("check").asText()),
                    json.required("proof").asText());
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
                .toString()
                .getBytes(StandardCharsets.UTF_8);
    }
}
