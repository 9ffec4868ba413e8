package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.DataDir;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import java.util.Collection;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The two entries that raise a cluster's level. Each lists the data dirs whose nodes the leader has
 * heard, and is refused if the map has others by then. Repeating either changes nothing.
 */
public sealed interface LevelCommand extends MetaCommand {
    /**
     * From now on only programs that can work at the level take part, and nodes note it in their
     * data dirs.
     *
     * @param able the data dirs of nodes that can
     */
    record Raising(int to, Set<UUID> able) implements LevelCommand {
        /** No leader begins a raise that would lock out its own release. */
        @Override
        public int level() {
            return to > ClusterLevel.NEWEST ? to : 0;
        }

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            ClusterLevel now = state.level();
            return to <= now.required()
                    ? MetaTransition.unchanged(state)
                    : ifAll(able, state, image, new ClusterLevel(now.inForce(), to));
        }
    }

    /**
     * The level is in force.
     *
     * @param noted the data dirs that older releases refuse to open
     */
    record Raised(int to, Set<UUID> noted) implements LevelCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            ClusterLevel now = state.level();
            if (to > now.required()) {
                return MetaTransition.refuse(
                        state, ErrorCode.CONFLICT, "no raise to level " + to + " has begun");
            }
            return to <= now.inForce()
                    ? MetaTransition.unchanged(state)
                    : ifAll(noted, state, image, new ClusterLevel(to, now.required()));
        }
    }

    /** The ids of all data dirs of these nodes. */
    static Set<UUID> dataDirs(Collection<StorageNode> nodes) {
        return nodes.stream()
                .flatMap(node -> node.dataDirs().stream())
                .map(DataDir::id)
                .collect(Collectors.toSet());
    }

    private static MetaTransition ifAll(
            Set<UUID> heard, MetaState state, ClusterImage image, ClusterLevel next) {
        return heard.containsAll(dataDirs(image.nodes().values()))
                ? new MetaTransition(state.with(next), MetaReply.ok(state.version(), 0))
                : MetaTransition.refuse(
                        state,
                        ErrorCode.CONFLICT,
                        "a node has joined meanwhile",
                        "mirach cluster upgrade");
    }
}
