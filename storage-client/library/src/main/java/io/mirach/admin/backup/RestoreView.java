package io.mirach.admin.backup;

import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.Problem;
import java.util.Optional;

/**
 * A restore. The cluster remembers the last 1000 that have ended.
 *
 * @param id that of its volume
 * @param problem why it has failed, or why the last try did
 * @param choice what the source stood for; only in the response that starts the restore
 */
public record RestoreView(
        long id,
        String volume,
        String project,
        String store,
        BackupId backup,
        long takenAtMs,
        State state,
        Optional<JobProgress> progress,
        Optional<Problem> problem,
        Optional<ChoiceView> choice) {

    public RestoreView with(ChoiceView chosen) {
        return new RestoreView(
                id,
                volume,
                project,
                store,
                backup,
                takenAtMs,
                state,
                progress,
                problem,
                Optional.of(chosen));
    }

    /** How far a restore is. */
    public enum State {
        /** Its volume cannot be used yet. */
        RUNNING,
        DONE,
        /** It has left no volume. */
        FAILED
    }
}
