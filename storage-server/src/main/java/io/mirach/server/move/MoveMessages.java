package io.mirach.server.move;

import static java.util.Objects.requireNonNull;

import io.mirach.model.ClusterImage;
import io.mirach.model.Epoch;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Slot;
import io.mirach.model.VolumeId;
import io.mirach.server.placement.SlotChoice;
import io.mirach.server.store.format.MoveCursor;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** What nodes say to each other about moves, as JSON. */
final class MoveMessages {
    private MoveMessages() {}

    /** A placement group as one Raft group. Its successor by a recovery refuses the request. */
    record Address(PlacementGroupId group, UUID raftGroupId) {
        static Address of(ClusterImage image, PlacementGroupId group) {
            return new Address(
                    group, requireNonNull(image.placementGroups().get(group)).raftGroupId());
        }
    }

    enum Goal {
        /** Until little is left, and all else is proven equal. */
        COPY,
        /** Until the target serves the slots, and the source's copy may go. */
        CUT_OVER,
        /** Until nothing is left of the slots that the group does not serve. */
        PURGE
    }

    /**
     * TEND_MOVE. It is answered with news, or after a second.
     *
     * @param move for a purge, the placement version that ordered it
     */
    record Task(Address at, VolumeId root, long move, Goal goal, Optional<Address> source) {}

    enum Stage {
        WORKING,
        /** The goal is reached. */
        DONE,
        /** The target has no space. */
        FULL,
        /** A replica of the target does not keep up, so the source could not be released. */
        DEGRADED,
        /** The two groups disagree. */
        DIFFERS
    }

    /**
     * @param differing the first block on which they disagree
     */
    record Progress(Stage stage, long copiedBytes, Optional<MoveCursor> differing) {}

    /** Blocks in a row, within one extent. */
    record Span(MoveCursor at, int blocks) {}

    enum Wanted {
        /** A {@link Listing}. */
        CHANGES,
        /** The u64 of {@link MoveSource#clientBytes}, then a {@link MovePage}. */
        BLOCKS,
        /** Where it ends, and a {@link MovePage} without data. */
        CHECKSUMS,
        /** {@link Windows}. */
        WINDOWS
    }

    /**
     * READ_MOVING_SLOTS.
     *
     * @param brake in bytes a second, for the source's writes; 0 for none
     */
    record Read(
            Address at,
            VolumeId root,
            long move,
            Wanted wanted,
            long since,
            MoveCursor from,
            List<Span> spans,
            long brake) {}

    /**
     * The blocks below {@code end} that may have changed. It has all changes up to the entry {@code
     * index}.
     */
    record Listing(long index, List<Span> spans, MoveCursor end) {}

    @SuppressWarnings("ArrayRecordComponent") // Nobody compares messages.
    record Window(VolumeId volume, Epoch epoch, Slot slot, byte[] writes) {}

    record Windows(List<Window> windows, MoveCursor end) {}

    /**
     * SURVEY_SLOTS.
     *
     * @param root the family to tell of; else the largest ones
     */
    record Survey(Address at, Optional<VolumeId> root) {}

    /**
     * @param index the newest entry that the group has applied
     * @param bytes of the family that was asked for, or else of the whole group
     */
    record Surveyed(long index, long bytes, List<SlotChoice.Family> families) {}
}
