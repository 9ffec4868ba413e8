package io.mirach.admin.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.Pool;
import io.mirach.model.VolumeName;
import java.util.Objects;
import java.util.Optional;

/**
 * Has volumes follow another cluster's chain, and those that are backed up together with it.
 *
 * @param source a chain's id, or the name of its volume
 * @param prefix goes before the names of new volumes
 * @param project of new volumes; else as in the backups
 * @param pool of new volumes; else as in the backups
 * @param failBack use the volumes that are here already. Their content is kept as snapshots
 * @param matchNames for a failback: also use a volume of the same name that is not known to be a
 *     copy of the source
 * @param unencrypted whether a backup of an encrypted volume may go into a project that is not
 *     encrypted
 */
public record StandbyRequest(
        String store,
        String source,
        Optional<String> prefix,
        Optional<String> project,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> pool,
        Boolean failBack,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) Boolean matchNames,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) Boolean unencrypted) {
    public StandbyRequest {
        VolumeName.check(store);
        VolumeName.check(source);
        prefix.ifPresent(VolumeName::check);
        project.ifPresent(VolumeName::check);
        pool.ifPresent(named -> Pool.checkName("pool", named));
        failBack = Objects.requireNonNullElse(failBack, false);
        matchNames = Objects.requireNonNullElse(matchNames, false);
        unencrypted = Objects.requireNonNullElse(unencrypted, false);
        if (matchNames && !failBack) {
            throw new IllegalArgumentException("only a failback can match names");
        }
    }

    /** A failback pairs volumes only by their identity. */
    public StandbyRequest(
            String store,
            String source,
            Optional<String> prefix,
            Optional<String> project,
            Optional<String> pool,
            Boolean failBack) {
        this(store, source, prefix, project, pool, failBack, false, false);
    }
}
