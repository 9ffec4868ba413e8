package io.mirach.admin.move;

import java.util.Optional;

/**
 * How far a volume is on its way to a pool.
 *
 * @param volumes how many move together: the volume and its clones
 * @param bytes what has to be copied in all, about
 * @param secondsLeft once there is a rate to go by
 * @param waitsFor why nothing is copied now
 */
public record VolumeMoveView(
        long id,
        String volume,
        String from,
        String to,
        State state,
        int volumes,
        int slots,
        int movedSlots,
        long bytes,
        long movedBytes,
        Optional<Long> secondsLeft,
        Optional<String> waitsFor) {
    public enum State {
        MOVING,
        /** It was cancelled, and the slots that had moved go back. */
        RETURNING,
        /** It lies in that pool alone. */
        DONE
    }
}
