package io.mirach.server.metadata.key;

import io.mirach.model.Project;
import io.mirach.model.Volume;
import io.mirach.model.VolumeKey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Optional;

/**
 * What the cluster knows of a project's master key. The key itself stays in the key service.
 *
 * @param projectId distinguishes the project from others of its name
 * @param checked a sample under the version that wraps new data keys
 * @param candidate a sample under a version that nobody has checked yet
 * @param encrypts whether the project is encrypted with it; that is permanent
 * @param erasure that destroys it
 */
public record MasterKey(
        String name,
        String project,
        Optional<Long> projectId,
        Optional<WrappedKey> checked,
        Optional<WrappedKey> candidate,
        boolean encrypts,
        Optional<Long> disabledAtMs,
        Optional<Long> erasure) {
    public static MasterKey added(Project project, WrappedKey sample) {
        return new MasterKey(
                sample.key(),
                project.name(),
                project.id(),
                Optional.empty(),
                Optional.of(sample),
                false,
                Optional.empty(),
                Optional.empty());
    }

    /**
     * Of a key that only a volume's placement groups remember. Its version was checked when the
     * volume was created.
     */
    public static MasterKey found(VolumeKey key) {
        return new MasterKey(
                key.masterKey(),
                key.project(),
                key.projectId(),
                Optional.of(key.wrapped()),
                Optional.empty(),
                false,
                Optional.empty(),
                Optional.empty());
    }

    public boolean belongsTo(Project other) {
        return project.equals(other.name()) && projectId.equals(other.id());
    }

    /** The one that a check must unwrap. */
    public WrappedKey latestSample() {
        return candidate.or(() -> checked).orElseThrow();
    }

    public MasterKey withCandidate(WrappedKey sample) {
        return new MasterKey(
                name,
                project,
                projectId,
                checked,
                Optional.of(sample),
                encrypts,
                disabledAtMs,
                erasure);
    }

    public MasterKey asChecked() {
        return new MasterKey(
                name,
                project,
                projectId,
                Optional.of(latestSample()),
                Optional.empty(),
                encrypts,
                disabledAtMs,
                erasure);
    }

    public MasterKey givenTo(Project other) {
        return new MasterKey(
                name,
                other.name(),
                other.id(),
                checked,
                candidate,
                encrypts,
                disabledAtMs,
                erasure);
    }

    public MasterKey encrypting() {
        return new MasterKey(
                name, project, projectId, checked, candidate, true, disabledAtMs, erasure);
    }

    /**
     * @param sinceMs empty enables it
     */
    public MasterKey disabled(Optional<Long> sinceMs) {
        return new MasterKey(
                name, project, projectId, checked, candidate, encrypts, sinceMs, erasure);
    }

    public MasterKey erasedBy(long id) {
        return new MasterKey(
                name,
                project,
                projectId,
                checked,
                candidate,
                encrypts,
                disabledAtMs,
                Optional.of(id));
    }

    public boolean wraps(Volume volume) {
        return volume.state() != Volume.State.DELETING
                && VolumeKey.of(volume).filter(key -> key.masterKey().equals(name)).isPresent();
    }

    /** Fails with KEY_UNAVAILABLE if it is disabled or shredded. */
    public MasterKey requireEnabled() {
        if (erasure.isPresent()) {
            throw new MirachException(
                    ErrorCode.KEY_UNAVAILABLE,
                    "the master key of project " + project + " is shredded");
        }
        if (disabledAtMs.isPresent()) {
            throw new MirachException(
                            ErrorCode.KEY_UNAVAILABLE,
                            "the master key of project " + project + " is disabled")
                    .withRemedy("mirach master-key enable " + name);
        }
        return this;
    }
}
