package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterLevel;
import io.mirach.model.Volume;
import io.mirach.model.trust.Caller;
import io.mirach.server.Seeds;
import io.mirach.server.placement.WholePlan;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A replica that lags across raises reaches the state of those that applied each entry at once. */
@Tag("slow")
class ReplayTest {
    private static final int CHANGES_PER_LEVEL = 60;

    private final MetaState formed = MetaFixtures.secured(0, false);
    private final BusyMap leader = new BusyMap(formed);
    private final List<MetaCommand> log = new ArrayList<>();

    static List<Long> seeds() {
        return Seeds.upTo(4);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void entriesFromBeforeARaiseReplayToTheSameState(long seed) {
        Random random = new Random(seed);
        leader.tell(log::add);
        for (int level = 0; level <= ClusterLevel.NEWEST; level++) {
            Set<UUID> dirs = LevelCommand.dataDirs(leader.image().nodes().values());
            leader.log(new LevelCommand.Raising(level, dirs)).orThrow();
            leader.log(new LevelCommand.Raised(level, dirs)).orThrow();
            for (int i = 0; i < CHANGES_PER_LEVEL; i++) {
                change(random, level, log.size() * 2000L);
            }
            if (level < ClusterLevel.PLATFORMS) {
                assertThat(leader.image().volumes().values())
                        .allMatch(volume -> volume.lifecycle().revisedIn().isEmpty());
            }
        }

        assertThat(replayed(formed, random)).isEqualTo(leader.state());
        MetaState raisedFirst = formed.with(leader.state().level());
        assertThat(replayed(raisedFirst, random))
                .as("apply goes by the level of each entry's time")
                .isNotEqualTo(leader.state());
    }

    private void change(Random random, int level, long nowMs) {
        leader.change(random, nowMs);
        WholePlan.ofVolumes(leader.image()).forEach(leader::take);
        if (level == 3) {
            for (Volume volume : leader.image().volumes().values()) {
                var change = new ReplayOnly.SetStrictReads(volume.id(), random.nextBoolean());
                leader.log(MetaFixtures.ordered(Caller.local("root", ""), "set", change, nowMs));
            }
        }
    }

    /** From the log's bytes, with restarts from the stored records. */
    private MetaState replayed(MetaState first, Random random) {
        Map<String, byte[]> stored =
                new HashMap<>(MetaRecords.between(MetaState.EMPTY, first).puts());
        MetaState state = first;
        for (MetaCommand command : log) {
            ByteBuf entry = MetaCommandCodec.encodeNew(command);
            MetaState next = MetaTransition.apply(state, MetaCommandCodec.decode(entry)).next();
            entry.release();
            MetaRecords.Changes changes = MetaRecords.between(state, next);
            changes.deletes().forEach(stored::remove);
            stored.putAll(changes.puts());
            state = next;
            if (random.nextInt(50) == 0) {
                MetaRecords.Loader loader = new MetaRecords.Loader();
                stored.forEach(loader::add);
                state = loader.state();
            }
        }
        return state;
    }
}
