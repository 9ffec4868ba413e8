package io.mirach.server.admin.leader;

import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaCommandCodec;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import java.util.Optional;

/**
 * Takes the place of the meta group's log for one request: commands apply to a private state. A
 * handler is stopped at its first accepted change, so nothing that follows a change can run.
 * Confined to the request's thread.
 */
public final class DryRun {
    /** What a route does. */
    public interface Handler {
        void run() throws InterruptedException;
    }

    private static final class Accepted extends RuntimeException {
        private static final long serialVersionUID = 1;

        Accepted() {
            super("the dry run accepts this call", null, false, false);
        }
    }

    private Optional<MetaState> state = Optional.empty();
    private boolean inSteps;

    /** Returns if the call would be accepted, and else throws its refusal. */
    public void check(Handler handler) throws InterruptedException {
        try {
            handler.run();
        } catch (Accepted stopped) {
            inSteps = false;
        }
    }

    /** Empty until a change is accepted. */
    Optional<MetaState> state() {
        return state;
    }

    MetaReply apply(MetaState before, MetaCommand entry) {
        // It refuses what could not be read back from the log.
        MetaCommandCodec.encodeNew(entry).release();
        MetaTransition transition = MetaTransition.apply(before, entry);
        transition.reply().orThrowUnlogged();
        state = Optional.of(transition.next());
        if (!inSteps) {
            stop();
        }
        return transition.reply();
    }

    void applySteps(Runnable steps) {
        inSteps = true;
        steps.run();
        stop();
    }

    void stop() {
        throw new Accepted();
    }
}
