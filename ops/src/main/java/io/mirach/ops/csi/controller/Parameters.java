package io.mirach.ops.csi.controller;

import io.mirach.model.IoLimitsChange;
import io.mirach.model.Pool;
import io.mirach.model.Stripes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What a storage class and the provisioner say of a new volume. */
record Parameters(IoLimitsChange limits, Map<String, String> tags, String pool, int stripes) {
    private static final String POOL = "pool";
    private static final String STRIPES = "stripes";
    private static final String BACKUP = "backup";
    private static final String OF_KUBERNETES = "csi.storage.k8s.io/";
    private static final List<String> LIMITS =
            List.of("readIops", "writeIops", "readBytesPerSecond", "writeBytesPerSecond");
    private static final Map<String, String> TAGS =
            Map.of(
                    BACKUP,
                    BACKUP,
                    OF_KUBERNETES + "pvc/name",
                    "claim",
                    OF_KUBERNETES + "pvc/namespace",
                    "namespace");

    /** Fails with an IllegalArgumentException. Each limit is named, so a clone inherits none. */
    static Parameters of(Map<String, String> given) {
        requireKnown(
                given, Stream.concat(Stream.of(POOL, STRIPES, BACKUP), LIMITS.stream()).toList());
        List<Optional<Long>> limits =
                LIMITS.stream()
                        .map(key -> Optional.of(number(key, given.getOrDefault(key, "0"))))
                        .toList();
        Map<String, String> tags = new HashMap<>();
        given.forEach(
                (key, value) ->
                        Optional.ofNullable(TAGS.get(key)).ifPresent(tag -> tags.put(tag, value)));
        return new Parameters(
                new IoLimitsChange(
                        limits.get(0),
                        limits.get(1),
                        limits.get(2),
                        limits.get(3),
                        Optional.empty()),
                tags,
                Pool.checkName(POOL, given.getOrDefault(POOL, Pool.DEFAULT)),
                Stripes.parse(given.getOrDefault(STRIPES, "auto")));
    }

    /** Of a volume attributes class. Fails with an IllegalArgumentException. */
    static Optional<String> poolOfAttributes(Map<String, String> given) {
        requireKnown(given, List.of(POOL));
        return Optional.ofNullable(given.get(POOL)).map(name -> Pool.checkName(POOL, name));
    }

    /** A misspelt limit must not pass for none. */
    static void requireKnown(Map<String, String> given, List<String> known) {
        for (String key : given.keySet()) {
            if (!known.contains(key) && !key.startsWith(OF_KUBERNETES)) {
                throw new IllegalArgumentException(
                        "there is no parameter '"
                                + key
                                + "'; the class may have "
                                + (known.isEmpty() ? "none" : String.join(", ", known)));
            }
        }
    }

    private static long number(String key, String text) {
        // Kubernetes writes 100Mi.
        Matcher parts =
                Pattern.compile(
                                key.endsWith("Iops")
                                        ? "(\\d{1,10})()"
                                        : "(\\d{1,13})(?:([KMG])iB?)?")
                        .matcher(text);
        if (parts.matches()) {
            String unit = Objects.requireNonNullElse(parts.group(2), "");
            int shift = unit.isEmpty() ? 0 : 10 * ("KMG".indexOf(unit) + 1);
            long number = Long.parseLong(parts.group(1));
            if (number <= Long.MAX_VALUE >> shift) {
                return number << shift;
            }
        }
        throw new IllegalArgumentException(
                key
                        + " must be a number such as "
                        + (key.endsWith("Iops") ? "5000" : "104857600 or 100Mi")
                        + ": '"
                        + text
                        + "'");
    }
}
