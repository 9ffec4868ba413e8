package io.mirach.ops.disk;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.protocol.Json;
import io.mirach.tls.RecoveryKey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Optional;

/**
 * What Mirach needs of a LUKS2 header. Anybody could have written it.
 *
 * @param hasKeyslot false once it is erased, and for a moment while it is made
 */
record LuksHeader(boolean hasKeyslot, Optional<Token> token) {
    /** The number of Mirach's token. */
    static final String TOKEN = "0";

    private static final String TYPE = "mirach-recovery";

    /**
     * docs/disk-encryption.md promises its JSON.
     *
     * @param recoveryKey its id
     * @param wrapped the content of the key file, encrypted for that key, in Base64
     */
    record Token(String recoveryKey, String wrapped) {
        static Token of(RecoveryKey key, byte[] diskKey) {
            return new Token(key.id(), Base64.getEncoder().encodeToString(key.wrap(diskKey)));
        }

        String json() {
            ObjectNode json = Json.mapper().createObjectNode().put("type", TYPE);
            json.putArray("keyslots").add("0");
            return json.put("recovery_key", recoveryKey).put("wrapped", wrapped).toString();
        }
    }

    static LuksHeader read(NodeHost host, Path device) throws IOException, InterruptedException {
        String dump = host.run("cryptsetup", "luksDump", "--dump-json-metadata", device.toString());
        // Warnings may stand before and after it.
        JsonNode header =
                Json.mapper().readTree(dump.replaceFirst("(?s)^[^{]*(\\{.*})[^}]*$", "$1"));
        if (!header.path("keyslots").isObject()) {
            throw new IOException("cryptsetup shows no keyslots of " + device);
        }
        JsonNode token = header.path("tokens").path(TOKEN);
        String id = token.path("recovery_key").asText();
        return new LuksHeader(
                !header.path("keyslots").isEmpty(),
                token.path("type").asText().equals(TYPE) && RecoveryKey.ID.matcher(id).matches()
                        ? Optional.of(new Token(id, token.path("wrapped").asText()))
                        : Optional.empty());
    }
}
