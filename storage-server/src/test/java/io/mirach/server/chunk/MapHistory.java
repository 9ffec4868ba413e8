package io.mirach.server.chunk;

import io.mirach.model.ClusterImage;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/** The cluster map as a test's commands make it, with all versions that somebody may still have. */
final class MapHistory {
    private final List<ClusterImage> versions = new ArrayList<>();
    private final Random random;
    // Transitions are pure, and the tests repeat most commands at every step.
    private final Map<MetaCommand, MetaTransition> fromThisState = new HashMap<>();
    private MetaState state;

    MapHistory(Random random, MetaCommand... commands) {
        this.random = random;
        state = MetaFixtures.after(commands);
        versions.add(now());
    }

    ClusterImage now() {
        return state.image().orElseThrow();
    }

    /** The id that the command was answered with; empty if it was refused, and changed nothing. */
    Optional<Long> log(MetaCommand command) {
        MetaTransition transition =
                fromThisState.computeIfAbsent(command, first -> MetaTransition.apply(state, first));
        if (transition.reply().code() != ErrorCode.OK) {
            return Optional.empty();
        }
        if (!transition.next().equals(state)) {
            state = transition.next();
            fromThisState.clear();
        }
        if (now().version() > versions.get(newest()).version()) {
            versions.add(now());
        }
        return Optional.of(transition.reply().id());
    }

    int count() {
        return versions.size();
    }

    int newest() {
        return versions.size() - 1;
    }

    ClusterImage get(int index) {
        return versions.get(index);
    }

    ClusterImage any() {
        return versions.get(random.nextInt(versions.size()));
    }

    /** What somebody has next who has the version of this index: perhaps still the same. */
    int hearOfMap(int index) {
        return index + random.nextInt(versions.size() - index);
    }
}
