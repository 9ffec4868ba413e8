package io.mirach.model;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * By what users sort their volumes.
 *
 * @param project whose quota it counts towards
 * @param tags values by key
 */
public record VolumeLabels(@HasDefault String project, @HasDefault Map<String, String> tags) {
    /** Has every volume that is in no other; it is always there. */
    public static final String DEFAULT_PROJECT = "default";

    public static final VolumeLabels NONE = new VolumeLabels(DEFAULT_PROJECT, Map.of());

    /** The tag of a volume that an import is filling. */
    public static final String UNFINISHED_IMPORT = "unfinished-import";

    /** The tag of a clone through which a host reads a snapshot. */
    public static final String MAPPED_SNAPSHOT = "mapped-snapshot";

    public static final int MAX_TAGS = 32;
    private static final int MAX_VALUE_CHARS = 255;
    private static final Pattern KEY = Pattern.compile("[a-z0-9][a-z0-9._/-]{0,62}");

    /**
     * Some of them to change; what is left out stays.
     *
     * @param tags to set
     * @param untag keys of those to take away
     */
    public record Change(
            Optional<String> project,
            @HasDefault Map<String, String> tags,
            @HasDefault List<String> untag) {
        public Change {
            project = project == null ? Optional.empty() : project;
            tags = tags == null ? Map.of() : Map.copyOf(tags);
            untag = untag == null ? List.of() : List.copyOf(untag);
            // Fails now rather than when it is applied.
            new VolumeLabels(project.orElse(DEFAULT_PROJECT), tags);
        }

        public boolean changesNothing() {
            return project.isEmpty() && tags.isEmpty() && untag.isEmpty();
        }

        /** Fails with IllegalArgumentException if there would be too many. */
        public VolumeLabels applyTo(VolumeLabels old) {
            Map<String, String> next = new HashMap<>(old.tags());
            next.keySet().removeAll(untag);
            next.putAll(tags);
            return new VolumeLabels(project.orElse(old.project()), next);
        }
    }

    public VolumeLabels {
        project = project == null ? DEFAULT_PROJECT : VolumeName.check(project);
        tags = tags == null ? Map.of() : Map.copyOf(tags);
        if (tags.size() > MAX_TAGS) {
            throw new IllegalArgumentException("a volume has at most " + MAX_TAGS + " tags");
        }
        tags.forEach(VolumeLabels::check);
    }

    /**
     * @param tag KEY or KEY=VALUE
     */
    public boolean has(String tag) {
        String[] parts = tag.split("=", 2);
        String value = tags.get(parts[0]);
        return value != null && (parts.length == 1 || value.equals(parts[1]));
    }

    /**
     * Whether a volume of that name, with these labels, is a clone that {@code mirach map} made.
     * The tag is not enough: a copy inherits it, but has data of its own.
     */
    public boolean marksMappedSnapshot(String volume) {
        return has(MAPPED_SNAPSHOT) && volume.matches("mapped-[0-9]+-[0-9a-f]{16}");
    }

    private static void check(String key, String value) {
        if (!KEY.matcher(key).matches()) {
            throw new IllegalArgumentException(
                    "a tag's key must match " + KEY.pattern() + ": '" + key + "'");
        }
        if (value.length() > MAX_VALUE_CHARS || value.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException(
                    "the value of tag '"
                            + key
                            + "' is longer than "
                            + MAX_VALUE_CHARS
                            + " characters, or not printable");
        }
    }
}
