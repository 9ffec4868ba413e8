package io.mirach.model;

import java.util.List;

/**
 * A plain setting of a volume: anyone who may change the volume may set it, and clones keep it. So
 * do backups, except for {@link #STRIPES}.
 *
 * @param name its field in JSON
 * @param type Boolean, Integer, Long, String, or an enum or record
 * @param byDefault never changes after a release, since defaults are not stored
 * @param level the {@link ClusterLevel} that introduced it
 * @param description for the API's description
 */
public record VolumeOption<T>(
        String name, Class<T> type, T byDefault, int level, String description) {
    /** Stored data, and the messages of release 0.6.0, have it. */
    public static final VolumeOption<Boolean> STRICT_READS =
            new VolumeOption<>("strictReads", Boolean.class, false, 0, "has no effect");

    public static final VolumeOption<Integer> STRIPES =
            new VolumeOption<>(
                    "stripes",
                    Integer.class,
                    Stripes.AUTO,
                    Stripes.LEVEL,
                    "the least number of placement groups that it lies in, from 1 to 64, as far as its pool"
                            + " has them; 0 leaves that to the pool");

    public static final List<VolumeOption<?>> ALL = List.of(STRICT_READS, STRIPES);

    /** Throws IllegalArgumentException for a value that the type has, but the option does not. */
    void check(T value) {
        if (equals(STRIPES)) {
            Stripes.check((Integer) value);
        }
    }

    /** The first release expects its fields in JSON. Later ones appear only when they are set. */
    public boolean alwaysWritten() {
        return level == 0;
    }
}
