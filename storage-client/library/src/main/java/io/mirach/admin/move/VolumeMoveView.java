package io.mirach.admin.move;

import java.util.Optional;

/**
 * How far a volume is on its way to a pool.
 *
 * @param id the volume's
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
    /** A volume that is not moving is DONE. */
    public enum State {
        MOVING,
        /** It was cancelled, and the slots that had moved go back. */
        RETURNING,
        /** It lies in that pool alone. */
        DONE
    }

    /** From 0 to 100, which only a finished move reaches. */
    public int percent() {
        if (state == State.DONE) {
            return 100;
        }
        double done =
                bytes > 0 ? (double) movedBytes / bytes : (double) movedSlots / Math.max(1, slots);
        return (int) Math.min(99, 100 * done);
    }
}
