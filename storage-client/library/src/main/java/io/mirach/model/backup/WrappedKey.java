package io.mirach.model.backup;

import io.mirach.model.trust.Sha256;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * A random key, encrypted by a wrapping key.
 *
 * @param key the name of the wrapping key
 * @param wrapped as the holder of that key wrote it
 * @param check tells the right key from a wrong one
 */
public record WrappedKey(String key, String wrapped, String check) {
    /** The kind of the keys that wrap the data keys of volumes. Backups never use one. */
    public static final String MASTER = "master";

    private static final Pattern NAME = Pattern.compile("(file|transit)-[0-9a-f]{32}");
    private static final Pattern MASTER_NAME = Pattern.compile(MASTER + "-[0-9a-f]{32}");

    public WrappedKey {
        if (!isMaster(key)) {
            checkName(key);
        }
        Objects.requireNonNull(wrapped, "wrapped");
        Objects.requireNonNull(check, "check");
    }

    /** Stands for a key of that kind that is not created yet, in a dry run. */
    public static String placeholder(String kind) {
        return kind + "-" + "0".repeat(32);
    }

    public static boolean isMaster(String key) {
        return MASTER_NAME.matcher(key).matches();
    }

    /** For a key of backups. Names are random, and begin with the kind of their key's holder. */
    public static String checkName(String key) {
        if (!NAME.matcher(key).matches()) {
            throw new IllegalArgumentException("a key's name must match " + NAME);
        }
        return key;
    }

    /**
     * @param plain the key in hexadecimal, in lower case
     */
    public static String checkOf(String plain) {
        return Sha256.ofText("mirach key check " + plain);
    }
}
