package io.mirach.server.node.dir;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ServedByMapTest {
    private static final PlacementGroupId PG = new PlacementGroupId(1);
    private static final UUID ANEW = new UUID(9, 9);

    private final ServedByMap map = new ServedByMap();
    private MetaState state = MetaFixtures.after(MetaFixtures.form());

    private PlacementGroup group() {
        return state.image().orElseThrow().placementGroups().get(PG);
    }

    private void log(MetaCommand command) {
        state = MetaTransition.apply(state, command).next();
        map.learned(state.image().orElseThrow());
    }

    /** Later, an order would put an empty group beside the one that holds the data. */
    @Test
    void aReplicaIsCreatedEmptyOnlyUntilItsGroupIsThere() {
        UUID first = group().raftGroupId();
        assertThat(map.mayBeCreated(PG, first)).as("no map yet").isTrue();
        map.learned(state.image().orElseThrow());
        assertThat(map.mayBeCreated(PG, first)).isTrue();
        log(new GroupCommand.ActivateGroup(PG));
        assertThat(map.mayBeCreated(PG, first)).isFalse();
        assertThat(map.mayBeCreated(PG, ANEW)).as("the map is behind").isTrue();

        log(
                new GroupCommand.RecoverGroup(
                        PG,
                        first,
                        group().replicaSet().version(),
                        group().replicaSet().replicas().get(0),
                        ANEW,
                        1,
                        -1,
                        -1));
        assertThat(map.mayBeCreated(PG, ANEW)).isTrue();
        assertThat(map.mayBeCreated(PG, first)).as("replaced").isFalse();
        log(new GroupCommand.GroupRecovered(PG, ANEW));
        assertThat(map.mayBeCreated(PG, ANEW)).isFalse();
    }
}
