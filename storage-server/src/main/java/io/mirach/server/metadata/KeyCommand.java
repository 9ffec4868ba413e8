package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.MirachException;
import org.jspecify.annotations.NullMarked;

/** Changes of master keys, and of the projects that they encrypt. */
@NullMarked
public sealed interface KeyCommand extends MetaCommand {
    /** Fails with a MirachException to refuse. */
    MetaTransition change(MetaState state, ClusterImage image);

    @Override
    default MetaTransition apply(MetaState state, ClusterImage image) {
        try {
            return change(state, image);
        } catch (MirachException e) {
            return MetaTransition.refuse(state, e.code(), e.getMessage(), e.remedy());
        }
    }

    /** Replaces a key of the project that nothing depends on. */
    record AddMasterKey(String project, WrappedKey sample) implements KeyCommand {
        @Override
        public MetaTransition change(MetaState state, ClusterImage image) {
            return MasterKeyChanges.add(state, image, this);
        }
    }

    /** The checked version stays in use until this one is checked. */
    record AddMasterKeyVersion(WrappedKey sample) implements KeyCommand {
        @Override
        public MetaTransition change(MetaState state, ClusterImage image) {
            return MasterKeyChanges.put(
                    state, state.masterKeys().named(sample.key()).withCandidate(sample));
        }
    }

    /**
     * @param check of the latest sample, as the key administrator has unwrapped it
     */
    record CheckMasterKey(String name, String check) implements KeyCommand {
        @Override
        public MetaTransition change(MetaState state, ClusterImage image) {
            return MasterKeyChanges.check(state, this);
        }
    }

    /** From now on all volumes of an empty project are encrypted. */
    record EncryptProject(String project) implements KeyCommand {
        @Override
        public MetaTransition change(MetaState state, ClusterImage image) {
            return MasterKeyChanges.encrypt(state, image, project);
        }
    }

    /** Detaches the key's volumes, and refuses new users. */
    record DisableMasterKey(String name, long atMs) implements KeyCommand {
        @Override
        public MetaTransition change(MetaState state, ClusterImage image) {
            return MasterKeyChanges.disable(state, state.masterKeys().named(name), atMs);
        }
    }

    /** Refused once shredding has begun. */
    record EnableMasterKey(String name) implements KeyCommand {
        @Override
        public MetaTransition change(MetaState state, ClusterImage image) {
            return MasterKeyChanges.enable(state, name);
        }
    }

    /**
     * Orders an erasure of a project's master key and backup keys. Reply: its id.
     *
     * @param now also if the key has not been disabled for seven days
     */
    record ShredProject(String project, boolean now, String actor, long atMs)
            implements KeyCommand {
        @Override
        public MetaTransition change(MetaState state, ClusterImage image) {
            return MasterKeyChanges.shred(state, image, this);
        }
    }

    /** Changes nothing. Its entry decides whether the caller gets the key, and audits that. */
    record ReleaseDataKey(VolumeId volume) implements KeyCommand {
        @Override
        public MetaTransition change(MetaState state, ClusterImage image) {
            return MasterKeyChanges.release(state, image, volume);
        }
    }
}
