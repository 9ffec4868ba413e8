package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.GroupTable;
import io.mirach.model.Layout;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import io.mirach.model.Stripes;
import io.mirach.protocol.ErrorCode;
import java.util.List;
import java.util.Optional;

/** Changes of pools, of how many groups and meta replicas there are, and of levelling. */
public sealed interface LayoutCommand extends MetaCommand {
    /**
     * Makes a pool, or changes it.
     *
     * @param expected what it was; empty for a new one
     */
    record SetPool(Optional<Pool> expected, Pool pool) implements LayoutCommand {
        private static final int MAX_POOLS = 64;

        @Override
        public int level() {
            return pool.stripes().isPresent() ? Stripes.LEVEL : 0;
        }

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            Layout layout = Layout.of(image);
            Optional<Pool> known = layout.pool(pool.name());
            if (state.moves().retirement().pools().contains(pool.name())) {
                return MetaTransition.refuse(
                        state,
                        ErrorCode.CONFLICT,
                        "pool " + pool.name() + " is being removed",
                        "repeat the command in two minutes");
            }
            if (known.equals(Optional.of(pool))) {
                return MetaTransition.unchanged(state);
            }
            if (!known.equals(expected)) {
                return MetaTransition.refuse(
                        state,
                        ErrorCode.CONFLICT,
                        "pool "
                                + pool.name()
                                + (expected.isEmpty()
                                        ? " exists, with other settings"
                                        : " was changed meanwhile"),
                        "mirach pool ls");
            }
            if (known.isEmpty() && layout.pools().size() >= MAX_POOLS) {
                return MetaTransition.refuse(
                        state,
                        ErrorCode.INVALID_ARGUMENT,
                        "a cluster has at most " + MAX_POOLS + " pools");
            }
            return MetaTransition.to(state, ImageEdit.put(image, layout.with(pool)));
        }
    }

    record SetLevelling(Layout.Levelling levelling) implements LayoutCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            Layout layout = Layout.of(image);
            return layout.levelling() == levelling
                    ? MetaTransition.unchanged(state)
                    : MetaTransition.to(state, ImageEdit.put(image, layout.with(levelling)));
        }
    }

    /**
     * New, empty placement groups.
     *
     * @param pool as it was when they were planned
     * @param existing how many groups the cluster had then
     */
    record AddGroups(Pool pool, int existing, List<NodeCommand.NewGroup> groups)
            implements LayoutCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            if (image.placementGroups().size() != existing
                    || state.moves().retirement().pools().contains(pool.name())
                    || !Layout.of(image).pools().containsValue(pool)
                    || !groups.stream().allMatch(group -> areInMap(image, group.replicas()))) {
                return outdated(state);
            }
            GroupTable table = image.placementGroups();
            int number = state.moves().retirement().lastGroup(image);
            for (NodeCommand.NewGroup group : groups) {
                table = table.with(group.numbered(++number, pool.name()));
            }
            return MetaTransition.to(state, image.at(image.version() + 1).with(table));
        }
    }

    /**
     * The meta group is to have more members, or fewer.
     *
     * @param version of the replica set that is to change
     */
    record ResizeMetaGroup(long version, List<Replica> replicas) implements LayoutCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return image.metaReplicas().version() == version && areInMap(image, replicas)
                    ? MetaTransition.to(
                            state,
                            ImageEdit.putMeta(
                                    image, new ReplicaSet(version + 1, replicas, Optional.empty())))
                    : outdated(state);
        }
    }

    private static boolean areInMap(ClusterImage image, List<Replica> replicas) {
        return replicas.stream()
                .allMatch(replica -> image.nodeOfDataDir(replica.dataDir()).isPresent());
    }

    private static MetaTransition outdated(MetaState state) {
        return MetaTransition.refuse(state, ErrorCode.CONFLICT, "the map was changed meanwhile");
    }
}
