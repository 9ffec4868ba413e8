package io.mirach.server.metadata;

import static io.mirach.server.TestRecords.sealingOf;
import static io.mirach.server.metadata.MetaFixtures.admitted;
import static io.mirach.server.metadata.MetaFixtures.attach;
import static io.mirach.server.metadata.MetaFixtures.create;
import static io.mirach.server.metadata.MetaFixtures.form;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Project;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SnapshotSetChangesTest {
    private static final VolumeId DATA = new VolumeId(1);
    private static final VolumeId LOG = new VolumeId(2);
    private static final LayerId DATA_HEAD = new LayerId(1);
    private static final LayerId LOG_HEAD = new LayerId(2);
    private static final long SET = 1;

    private MetaState state =
            MetaFixtures.after(
                    form(),
                    create("data"),
                    create("log"),
                    new VolumeCommand.VolumeOpened(DATA),
                    new VolumeCommand.VolumeOpened(LOG),
                    attach(1, "gw", "proof"),
                    attach(2, "gw", "proof"),
                    admitted(1, 1),
                    admitted(2, 2));

    private MetaReply apply(MetaCommand command) {
        MetaTransition transition = MetaTransition.apply(state, command);
        if (transition.reply().code() != ErrorCode.OK) {
            assertThat(transition.next()).as("a refusal changes nothing").isEqualTo(state);
        }
        state = transition.next();
        return transition.reply();
    }

    private Volume volume(VolumeId id) {
        return state.image().orElseThrow().volumes().get(id);
    }

    private Snapshot.State stateOf(VolumeId id, String name) {
        return volume(id).snapshotNamed(name).orElseThrow().state();
    }

    private MetaReply take(String name, VolumeId... volumes) {
        return apply(
                new SnapshotCommand.CreateSnapshotSet(
                        Stream.of(volumes)
                                .map(id -> new SnapshotCommand.NewSnapshot(id, name))
                                .toList(),
                        5000));
    }

    private void sealed(VolumeId id) {
        apply(new SnapshotCommand.LayerSealed(id, volume(id).sealing().orElseThrow().snapshot()))
                .orThrow();
    }

    private void allSealed(long set) {
        apply(new SnapshotCommand.SnapshotSetSealed(set)).orThrow();
    }

    @Test
    void allHeadsOpenOnceAllVolumesAreSealed() {
        assertThat(take("night", DATA, LOG).orThrow().id()).isEqualTo(SET);
        assertThat(volume(DATA).head()).as("closed, with one writer too").isEqualTo(DATA_HEAD);
        sealed(DATA);
        assertThat(volume(DATA).head()).as("not by itself").isEqualTo(DATA_HEAD);
        long before = state.image().orElseThrow().version();
        allSealed(SET);
        assertThat(state.image().orElseThrow().version()).as("at once").isEqualTo(before + 1);
        for (VolumeId id : List.of(DATA, LOG)) {
            assertThat(stateOf(id, "night")).isEqualTo(Snapshot.State.READY);
            assertThat(volume(id).snapshotNamed("night").orElseThrow().set()).contains(SET);
            assertThat(volume(id).sealing()).isEmpty();
        }
        assertThat(volume(DATA).head()).isEqualTo(new LayerId(3));
        assertThat(volume(LOG).head()).isEqualTo(new LayerId(4));
        MetaState taken = state;
        allSealed(SET);
        apply(new SnapshotCommand.AbortSnapshot(DATA, DATA_HEAD.value())).orThrow();
        assertThat(state).as("late ones change nothing").isEqualTo(taken);
    }

    @Test
    void whenOneIsGivenUpAllAreAndTheWritersGoOn() {
        take("night", DATA, LOG).orThrow();
        apply(new SnapshotCommand.AbortSnapshot(LOG, LOG_HEAD.value())).orThrow();
        assertThat(volume(DATA).head()).isEqualTo(new LayerId(3));
        assertThat(volume(LOG).head()).isEqualTo(new LayerId(4));
        assertThat(volume(DATA).snapshotNamed("night")).isEmpty();
        assertThat(volume(LOG).snapshotNamed("night")).isEmpty();
        sealed(DATA);
        assertThat(volume(LOG).sealing())
                .as("yet to come")
                .contains(sealingOf(LOG_HEAD.value(), LOG_HEAD, new LayerId(4)));
        MetaReply again = take("night", DATA, LOG);
        assertThat(again.code()).isEqualTo(ErrorCode.SNAPSHOT_NOT_READY);
        assertThat(again.detail()).contains("volume log ");
        allSealed(SET);
        sealed(LOG);
        assertThat(volume(LOG).snapshotNamed("night")).as("it does not come back").isEmpty();
        take("night", DATA, LOG).orThrow();
    }

    @Test
    void ifOneVolumeCannotTakePartThereIsNoSnapshotOfAny() {
        apply(new SnapshotCommand.CreateSnapshot(LOG, "night", 0, false)).orThrow();
        assertThat(take("other", DATA, LOG).code()).isEqualTo(ErrorCode.SNAPSHOT_NOT_READY);
        sealed(LOG);
        MetaReply exists = take("night", DATA, LOG);
        assertThat(exists.code()).isEqualTo(ErrorCode.SNAPSHOT_EXISTS);
        assertThat(exists.detail()).contains("volume log ");
        assertThat(take("other", DATA, new VolumeId(9)).code()).isEqualTo(ErrorCode.NO_SUCH_VOLUME);
        assertThat(take("other", DATA, DATA).code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
        assertThat(take("other").code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
        apply(
                        new ReplayOnly.SetProject(
                                VolumeLabels.DEFAULT_PROJECT,
                                new Project.QuotaChange(
                                        Optional.empty(), Optional.empty(), Optional.of(2L))))
                .orThrow();
        assertThat(take("other", DATA, LOG).code()).isEqualTo(ErrorCode.OVER_QUOTA);
        assertThat(volume(DATA).snapshots()).isEmpty();
    }

    @Test
    void aVolumeStaysUntilTheSetIsTaken() {
        take("night", DATA, LOG).orThrow();
        apply(new AccessCommand.Revoke(DATA, "gw", "detached")).orThrow();
        apply(admitted(1, state.image().orElseThrow().accessTo(DATA).admissionVersion())).orThrow();
        MetaCommand delete = new VolumeCommand.DeleteVolumeAndSnapshots(DATA, 0);
        MetaCommand trash = new VolumeCommand.TrashVolume(DATA, true, 0, 1000);
        assertThat(apply(delete).code()).isEqualTo(ErrorCode.SNAPSHOT_NOT_READY);
        assertThat(apply(trash).code()).isEqualTo(ErrorCode.SNAPSHOT_NOT_READY);
        allSealed(SET);
        apply(delete).orThrow();
    }

    @Test
    void whoeverAttachesMeanwhileWaitsWithTheOthers() {
        take("night", DATA, LOG).orThrow();
        apply(attach(1, "gw", "proof")).orThrow();
        assertThat(volume(DATA).head()).isEqualTo(DATA_HEAD);
    }

    @Test
    void aPlacementGroupThatIsRecoveredIsToldOfTheSealAgain() {
        take("night", DATA, LOG).orThrow();
        apply(new GroupCommand.ActivateGroup(new PlacementGroupId(1))).orThrow();
        apply(
                        new GroupCommand.RecoverGroup(
                                new PlacementGroupId(1),
                                new UUID(3, 1),
                                1,
                                form().placementGroups().get(0).replicas().get(0),
                                new UUID(4, 1),
                                0,
                                0,
                                0))
                .orThrow();
        allSealed(SET);
        assertThat(stateOf(LOG, "night"))
                .as("what it was before has sealed")
                .isEqualTo(Snapshot.State.SEALING);
        apply(new VolumeCommand.VolumeOpened(DATA)).orThrow();
        apply(new VolumeCommand.VolumeOpened(LOG)).orThrow();
        allSealed(SET);
        assertThat(stateOf(LOG, "night")).isEqualTo(Snapshot.State.READY);
    }

    @Test
    void whatWasWrittenBeforeThereWereSetsIsOfNone() throws Exception {
        apply(new SnapshotCommand.CreateSnapshot(DATA, "one", 0, false)).orThrow();
        ObjectNode json = Json.mapper().valueToTree(volume(DATA));
        ((ObjectNode) json.get("snapshots").get(0)).remove("set");
        assertThat(Json.mapper().treeToValue(json, Volume.class)).isEqualTo(volume(DATA));
        MetaCommand command =
                new SnapshotCommand.CreateSnapshotSet(
                        List.of(new SnapshotCommand.NewSnapshot(DATA, "two")), 7);
        Map<?, ?> logged = Json.mapper().convertValue(command, Map.class);
        assertThat(Json.mapper().convertValue(logged, MetaCommand.class)).isEqualTo(command);
    }
}
