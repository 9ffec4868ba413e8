package io.mirach.cli.host;

import io.mirach.admin.AdminCall;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.VolumeView;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.Optional;

/** The volume that {@code map} connects: one that exists, or a snapshot's clone that it creates. */
sealed interface MapSource {
    String volume();

    Optional<VolumeView> existing();

    /** For a dry run: those of {@link #open}, and then the mapping. */
    List<AdminCall> callsEndingWith(AdminCall mapping);

    VolumeView open();

    /** Removes what {@link #open} has created, unless it is mapped. */
    default void undo(RuntimeException failure) {}

    record Existing(VolumeView open) implements MapSource {
        @Override
        public String volume() {
            return open.name();
        }

        @Override
        public Optional<VolumeView> existing() {
            return Optional.of(open);
        }

        @Override
        public List<AdminCall> callsEndingWith(AdminCall mapping) {
            return List.of(mapping);
        }
    }

    /**
     * @param leftover whether an unmapped clone has to go first, since it may have been written to
     */
    record NewClone(SnapshotClone of, String volume, boolean leftover) implements MapSource {
        @Override
        public Optional<VolumeView> existing() {
            return Optional.empty();
        }

        @Override
        public List<AdminCall> callsEndingWith(AdminCall mapping) {
            AdminCall trashing = VolumeAdminCalls.delete(volume, false, false, false);
            return leftover
                    ? List.of(trashing, of.cloning(volume), mapping)
                    : List.of(of.cloning(volume), mapping);
        }

        @Override
        public VolumeView open() {
            if (leftover) {
                of.delete(volume);
            }
            return of.create(volume);
        }

        @Override
        public void undo(RuntimeException failure) {
            try {
                of.delete(volume);
            } catch (MirachException also) {
                failure.addSuppressed(also);
            }
        }
    }
}
