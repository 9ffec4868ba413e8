package io.mirach.admin;

import io.mirach.model.Project;
import java.util.Objects;
import java.util.Optional;

/**
 * A project, with what it may have and what it has.
 *
 * @param trashBytes what counts against its limit on the trash; empty from releases below level 4
 */
public record ProjectView(
        String name, Project.Quota quota, Project.Use use, Optional<Long> trashBytes) {
    public ProjectView {
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(quota, "quota");
        Objects.requireNonNull(use, "use");
    }

    /** As a release below level 4 tells it. */
    public ProjectView(String name, Project.Quota quota, Project.Use use) {
        this(name, quota, use, Optional.empty());
    }
}
