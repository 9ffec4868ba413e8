package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.alert.AlertTarget;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.alert.AlertState;
import io.mirach.server.metadata.alert.Delivery;
import java.util.Optional;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/** Changes alert targets and their progress. The cluster map and its version stay unchanged. */
@NullMarked
public sealed interface AlertCommand extends MetaCommand {
    /** Each has a thread on every member. Replicas apply it, so a change needs a new command. */
    int MAX_TARGETS = 8;

    /** A new target hears only of later events. */
    record Add(AlertTarget target, boolean replace) implements AlertCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return add(state, target, Optional.empty(), replace);
        }

        @Override
        public String described() {
            return target.toString();
        }
    }

    /** The same with a target as in {@link AlertState#sealed}. */
    record AddSealed(AlertTarget target, String sealed, boolean replace) implements AlertCommand {
        @Override
        public int level() {
            return ClusterLevel.SAFE_DEFAULTS;
        }

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return add(state, target, Optional.of(sealed), replace);
        }

        @Override
        public String described() {
            return target.toString();
        }
    }

    record Remove(String name) implements AlertCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return state.alerts().containsKey(name)
                    ? MetaTransition.unchanged(state.withAlerts(state.alerts().minus(name)))
                    : unknown(state, name);
        }
    }

    /** Asks every member of the meta group for a test message. */
    record Test(String name, UUID id) implements AlertCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return edit(state, name, alert -> alert.testing(id));
        }
    }

    /** A member has tried to send its test. */
    record Tested(String name, UUID id, String node, String failure) implements AlertCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return edit(state, name, alert -> alert.tested(id, node, failure));
        }
    }

    /** See {@link AlertState#begun}. */
    record Begun(String name, long after, AlertState.Message message) implements AlertCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return edit(state, name, alert -> alert.begun(after, message));
        }
    }

    /** See {@link AlertState#attempted}. */
    record Attempted(String name, UUID id, Optional<Delivery> next, String failure)
            implements AlertCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return edit(state, name, alert -> alert.attempted(id, next, failure));
        }
    }

    private static MetaTransition add(
            MetaState state, AlertTarget target, Optional<String> sealed, boolean replace) {
        AlertState old = state.alerts().get(target.name());
        if (old == null) {
            return state.alerts().size() < MAX_TARGETS
                    ? put(state, AlertState.of(target, sealed, state.events().newest()))
                    : MetaTransition.refuse(
                            state,
                            ErrorCode.CONFLICT,
                            "a cluster has at most " + MAX_TARGETS + " alert targets",
                            "remove one; see 'mirach alert ls'");
        }
        return replace || (old.target().equals(target) && old.sealed().equals(sealed))
                ? put(state, old.replacedBy(target, sealed))
                : MetaTransition.refuse(
                        state,
                        ErrorCode.CONFLICT,
                        "alert target " + target.name() + " exists, with other settings",
                        "add --replace, or choose another --name");
    }

    private static MetaTransition edit(
            MetaState state, String name, UnaryOperator<AlertState> change) {
        AlertState old = state.alerts().get(name);
        return old == null ? unknown(state, name) : put(state, change.apply(old));
    }

    private static MetaTransition put(MetaState state, AlertState alert) {
        return MetaTransition.unchanged(
                state.withAlerts(state.alerts().plus(alert.target().name(), alert)));
    }

    private static MetaTransition unknown(MetaState state, String name) {
        return MetaTransition.refuse(
                state,
                ErrorCode.NO_SUCH_ALERT_TARGET,
                "there is no alert target '" + name + "'",
                "mirach alert ls");
    }
}
