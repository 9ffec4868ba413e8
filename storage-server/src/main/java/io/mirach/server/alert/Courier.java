package io.mirach.server.alert;

import io.mirach.model.alert.AlertTarget;

/** Takes messages out of the cluster. Blocks for a bounded time. Thread-safe. */
public interface Courier {
    /**
     * @param delivered whether somebody has got it, so that a retry would be a duplicate
     * @param failure empty if all went well. Viewers read it, so it has no secret.
     */
    record Outcome(boolean delivered, String failure) {
        public static final Outcome DONE = new Outcome(true, "");

        public static Outcome failed(String why) {
            return new Outcome(false, why);
        }
    }

    Outcome send(AlertTarget target, AlertMessage message);

    /** Calls the heartbeat URL, which the target must have. */
    Outcome beat(AlertTarget target);
}
