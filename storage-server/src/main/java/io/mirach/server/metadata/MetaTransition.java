package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.protocol.ErrorCode;
import java.util.Optional;

/**
 * A state and what a command makes of it. Pure: the same state and command give the same next state
 * and reply everywhere.
 */
public record MetaTransition(MetaState next, MetaReply reply) {
    /** Applies a command; a refusal leaves the state as it is. */
    public static MetaTransition apply(MetaState state, MetaCommand command) {
        if (command instanceof NodeCommand.FormCluster form) {
            return MembershipChanges.form(state, form);
        }
        Optional<ClusterImage> image = state.image();
        if (image.isEmpty()) {
            return refuse(state, ErrorCode.NOT_INITIALISED, "the cluster is not formed yet");
        }
        MetaTransition done =
                MoveChanges.followingVolumes(
                        state,
                        KeyHolds.after(
                                command,
                                state,
                                BackupEdit.held(
                                        command, state, command.apply(state, image.get()))));
        return Revisions.raisedWithUsers(
                state,
                HostChanges.withoutUnusedSecrets(image.get(), DoubtChanges.followed(state, done)));
    }

    static MetaTransition to(
            MetaState before, ClusterImage image, MetaState.Counters counters, long id) {
        return new MetaTransition(before.with(image, counters), MetaReply.ok(image.version(), id));
    }

    static MetaTransition to(MetaState before, ClusterImage image) {
        return to(before, image, before.counters(), 0);
    }

    /** Nothing to do: it is so already. */
    static MetaTransition unchanged(MetaState state) {
        return new MetaTransition(state, MetaReply.ok(state.version(), 0));
    }

    static MetaTransition refuse(MetaState state, ErrorCode code, String detail) {
        return new MetaTransition(state, MetaReply.refused(code, detail, state.version()));
    }

    static MetaTransition refuse(MetaState state, ErrorCode code, String detail, String remedy) {
        return new MetaTransition(
                state, MetaReply.refused(code, detail, state.version()).withRemedy(remedy));
    }
}
