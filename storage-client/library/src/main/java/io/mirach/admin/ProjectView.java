package io.mirach.admin;

import io.mirach.model.Project;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * A project, with what it may have and what it has.
 *
 * @param trashBytes what counts against its limit on the trash
 * @param bytesInPools the sizes of its volumes, by the pools in which it has any; empty likewise
 */
public record ProjectView(
        String name,
        Project.Quota quota,
        Project.Use use,
        Optional<Long> trashBytes,
        Optional<Map<String, Long>> bytesInPools) {
    public ProjectView {
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(quota, "quota");
        Objects.requireNonNull(use, "use");
    }
}
