package io.mirach.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.Objects;

/**
 * A volume is in the trash: it has lost its name and cannot be used, and all that is in it stays
 * until it is deleted for good.
 *
 * @param atMs since when, by the wall clock; milliseconds since 1970
 * @param untilMs from when on it may be deleted
 * @param keepsSnapshots whether its snapshots stay in use, and it stays for them; from level 4 on
 */
public record Trashed(
        long atMs,
        long untilMs,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) @JsonSetter(nulls = Nulls.AS_EMPTY)
                Boolean keepsSnapshots) {
    public Trashed {
        keepsSnapshots = Objects.requireNonNullElse(keepsSnapshots, false);
    }

    /** 0 for a volume that only waits for its clones or snapshots. */
    public long keepMs() {
        return untilMs - atMs;
    }
}
