package io.mirach.server.admin.leader;

import static io.mirach.server.TestRecords.bareVolume;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.LayerId;
import io.mirach.model.Lifecycle;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.metadata.TrustCommand;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ProjectFilterTest {
    private static final List<String> PROJECTS = List.of("red", "blue");

    /** Requests run side by side, so a map may be older than the one that was cut last. */
    @Test
    void aTenantGetsItsOwnVolumesWhateverWasCutBefore() {
        long seed = Long.getLong("mirach.seed", 1);
        Random random = new Random(seed);
        MetaState state = MetaFixtures.secured(ClusterLevel.NEWEST, true);
        ProjectFilter shared = new ProjectFilter();
        List<ClusterImage> maps = new ArrayList<>(List.of(state.image().orElseThrow()));
        for (int i = 0; i < 300; i++) {
            maps.add(changed(maps.get(i), random).at(i + 10));
            ClusterImage whole = maps.get(Math.max(0, i - random.nextInt(4)));
            String project = PROJECTS.get(random.nextInt(2));

            ClusterImage part = shared.forRequest(Optional.of(project)).of(whole, state);

            Map<VolumeId, Volume> own = new HashMap<>(whole.volumes());
            own.values().removeIf(volume -> !volume.project().equals(project) || !volume.exists());
            Map<VolumeId, VolumeAccess> access = new HashMap<>(whole.access());
            access.keySet().retainAll(own.keySet());
            assertThat(part.volumes()).as("seed %d", seed).isEqualTo(own);
            assertThat(part.access()).as("seed %d", seed).isEqualTo(access);
        }
    }

    private static ClusterImage changed(ClusterImage image, Random random) {
        VolumeId id = new VolumeId(1 + random.nextInt(8));
        Volume volume =
                bareVolume(
                                id,
                                "v" + id.value(),
                                1 << 20,
                                1 << 20,
                                MetaFixtures.slots(),
                                new LayerId(1),
                                Volume.State.values()[random.nextInt(3)],
                                0)
                        .with(
                                Lifecycle.NEW.with(
                                        new VolumeLabels(
                                                PROJECTS.get(random.nextInt(2)), Map.of())));
        return switch (random.nextInt(5)) {
            case 0 -> image.with(image.volumes().without(id));
            case 1 -> image.with(image.access().with(image.accessTo(id)));
            case 2 -> image.with(image.access().without(id));
            default -> image.with(image.volumes().with(volume));
        };
    }

    @Test
    void aTenantsGatewaysFollowTheTrustWhileTheMapStays() {
        MetaState state = MetaFixtures.secured(ClusterLevel.NEWEST, true);
        ClusterImage whole =
                state.image().orElseThrow().withGateways(Map.of("hv", MetaFixtures.gateway("hv")));
        ProjectFilter shared = new ProjectFilter();
        assertThat(shared.forRequest(Optional.of("red")).of(whole, state).gateways()).isEmpty();

        MetaState enrolled =
                MetaTransition.apply(state, new TrustCommand.Enrol("key", "hv", "red", 0)).next();

        assertThat(shared.forRequest(Optional.of("red")).of(whole, enrolled).gateways())
                .containsOnlyKeys("hv");
        assertThat(shared.forRequest(Optional.of("blue")).of(whole, enrolled).gateways()).isEmpty();
    }
}
