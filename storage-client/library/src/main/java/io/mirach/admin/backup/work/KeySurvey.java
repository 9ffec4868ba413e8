package io.mirach.admin.backup.work;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.backup.Problem;
import java.util.Map;
import java.util.Optional;

/**
 * What a worker has found out about the cluster's wrapping keys in one store.
 *
 * @param chains how many the store has
 * @param keys by name
 */
public record KeySurvey(int chains, Map<String, Finding> keys) {
    /**
     * @param sampleVersion empty if the worker cannot unwrap the sample
     * @param newestVersion empty if the worker cannot use the key
     * @param behind how many chains the newest version is not known to open
     */
    @JsonInclude(JsonInclude.Include.NON_ABSENT)
    public record Finding(
            Optional<String> sampleVersion,
            Optional<String> newestVersion,
            int behind,
            Optional<Problem> problem) {}
}
