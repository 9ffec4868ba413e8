package io.mirach.admin.backup;

import io.mirach.model.backup.Problem;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * Volumes that follow backups together.
 *
 * @param late whether what it holds is older than the source's schedule allows
 * @param problem why the last try to catch up failed
 * @param choices what the source stood for; only in the response that creates the standby
 */
public record StandbyView(
        long id,
        String store,
        State state,
        List<Member> volumes,
        boolean late,
        Optional<JobProgress> progress,
        Optional<Problem> problem,
        List<ChoiceView> choices) {
    public StandbyView {
        choices = Objects.requireNonNullElse(choices, List.of());
    }

    public StandbyView with(List<ChoiceView> chosen) {
        return new StandbyView(id, store, state, volumes, late, progress, problem, chosen);
    }

    /** What a standby does. */
    public enum State {
        FOLLOWING,
        /** It was promoted or stopped; its volumes can be used in a moment. */
        OPENING,
        /** The meta group was recovered, and may have forgotten a promotion. Nothing is written. */
        SUSPENDED
    }

    /**
     * One volume of a standby.
     *
     * @param holds what a promotion would go back to; empty until a backup is applied and checked
     */
    public record Member(String volume, String project, UUID chain, Optional<Held> holds) {}

    /**
     * A backup that was applied and checked.
     *
     * @param snapshot the name of the snapshot that has it
     * @param last whether its source was demoted when it was taken
     */
    public record Held(long number, long takenAtMs, String snapshot, boolean last) {}
}
