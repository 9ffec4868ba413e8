package io.mirach.key;

import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.key.TransitService.Answer;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Wrapping keys that never leave the transit engine of Vault or OpenBao. */
public final class TransitKeys implements KeyHolder {
    public static final String KIND = "transit";

    private static final int NEWEST = 0;
    private static final Pattern VERSION = Pattern.compile("vault:v([1-9][0-9]{0,6}):");
    private static final String NO_CIPHER_TEXT = "vault:v1:" + "A".repeat(80);

    private final TransitService service;

    public TransitKeys(TransitService service) {
        this.service = service;
    }

    @Override
    public String placeOf(String key) {
        return service + path("keys", key);
    }

    @Override
    public WrappedKey wrap(String key, byte[] plain) {
        return wrap(key, NEWEST, plain);
    }

    @Override
    public WrappedKey wrapLike(WrappedKey sample, byte[] plain) {
        unwrap(sample);
        KeyVersion version = versionOf(sample);
        WrappedKey wrapped = wrap(sample.key(), version.rank(), plain);
        if (!versionOf(wrapped).equals(version)) {
            throw new MirachException(
                    ErrorCode.KEY_UNAVAILABLE,
                    "the key service " + service + " ignores key_version");
        }
        return wrapped;
    }

    @Override
    public KeyVersion versionOf(WrappedKey wrapped) {
        return versionIn(wrapped);
    }

    /** A ciphertext names its version, so this makes no request. */
    public static KeyVersion versionIn(WrappedKey wrapped) {
        Matcher prefix = VERSION.matcher(wrapped.wrapped());
        if (!prefix.lookingAt()) {
            throw KeyBytes.wrongKey("a ciphertext of key " + wrapped.key() + " names no version");
        }
        return new KeyVersion("v" + prefix.group(1), Integer.parseInt(prefix.group(1)), List.of());
    }

    private WrappedKey wrap(String key, int version, byte[] plain) {
        // Vault makes a missing key if the token may. It heeds the type only then, and knows no
        // such type.
        Answer answer =
                service.post(
                        path("encrypt", key),
                        Map.of(
                                "plaintext",
                                Base64.getEncoder().encodeToString(plain),
                                "key_version",
                                version,
                                "type",
                                "never-create"));
        return new WrappedKey(
                key,
                field(ofExisting(answer, "wrap with", key), "ciphertext", key),
                KeyBytes.checkOf(plain));
    }

    @Override
    public byte[] unwrap(WrappedKey wrapped) {
        String key = wrapped.key();
        Answer answer = decrypt(key, wrapped.wrapped());
        if (answer.status() == 400) {
            throw KeyBytes.wrongKey(said(answer, key));
        }
        try {
            return KeyBytes.checked(
                    wrapped,
                    Base64.getDecoder()
                            .decode(field(good(answer, "unwrap with", key), "plaintext", key)));
        } catch (IllegalArgumentException malformed) {
            throw refused(answer, "give Base64 for", key);
        }
    }

    @Override
    public Optional<String> absence(String key) {
        Answer answer = decrypt(key, NO_CIPHER_TEXT);
        if (answer.status() != 400) {
            throw refused(answer, "unwrap with", key);
        }
        return answer.words().contains("encryption key not found")
                ? Optional.of(said(answer, key))
                : Optional.empty();
    }

    private Answer decrypt(String key, String cipherText) {
        return service.post(path("decrypt", key), Map.of("ciphertext", cipherText));
    }

    @Override
    public String create() {
        return create(KIND);
    }

    /**
     * @param kind with which its name begins
     */
    public String create(String kind) {
        String key = kind + "-" + KeyBytes.randomHex(16);
        good(service.post(path("keys", key), Map.of("type", "aes256-gcm96")), "create", key);
        return key;
    }

    @Override
    public void rotate(String key) {
        ofExisting(service.post(path("keys", key) + "/rotate", Map.of()), "rotate", key);
    }

    @Override
    public String destroy(String key) {
        return absence(key)
                .orElseGet(
                        () -> {
                            good(
                                    service.post(
                                            path("keys", key) + "/config",
                                            Map.of("deletion_allowed", true)),
                                    "destroy",
                                    key);
                            Answer deleted =
                                    good(service.delete(path("keys", key)), "destroy", key);
                            return absence(key).orElseThrow(() -> refused(deleted, "forget", key));
                        });
    }

    private static String path(String action, String key) {
        return action + "/" + (WrappedKey.isMaster(key) ? key : WrappedKey.checkName(key));
    }

    private String field(Answer answer, String name, String key) {
        JsonNode value = answer.body().path("data").path(name);
        if (!value.isTextual() || value.asText().length() > 1024) {
            throw refused(answer, "give a " + name + " for", key);
        }
        return value.asText();
    }

    /** For requests whose refusal does not say whether the key is missing. */
    private Answer ofExisting(Answer answer, String verb, String key) {
        Optional<String> absence = answer.isGood() ? Optional.empty() : absence(key);
        if (absence.isPresent()) {
            throw KeyBytes.wrongKey(absence.get());
        }
        return good(answer, verb, key);
    }

    private Answer good(Answer answer, String verb, String key) {
        if (!answer.isGood()) {
            throw refused(answer, verb, key);
        }
        return answer;
    }

    private String said(Answer answer, String key) {
        return service + path("decrypt", key) + " answers: " + answer.words();
    }

    private MirachException refused(Answer answer, String verb, String key) {
        return new MirachException(
                        ErrorCode.KEY_UNAVAILABLE,
                        "the key service "
                                + service
                                + " does not "
                                + verb
                                + " key "
                                + key
                                + ": "
                                + answer.words())
                .withRemedy(
                        answer.status() == 403
                                ? "use a token that is valid and has the policy of docs/"
                                        + (WrappedKey.isMaster(key)
                                                ? "encrypted-projects.md"
                                                : "keys.md")
                                : "check that the service is unsealed, and has a transit engine at that path");
    }
}
