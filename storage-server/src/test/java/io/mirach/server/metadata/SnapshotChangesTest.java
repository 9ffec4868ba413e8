package io.mirach.server.metadata;

import static io.mirach.server.TestRecords.sealingOf;
import static io.mirach.server.TestRecords.snapshotOf;
import static io.mirach.server.metadata.MetaFixtures.admitted;
import static io.mirach.server.metadata.MetaFixtures.attach;
import static io.mirach.server.metadata.MetaFixtures.create;
import static io.mirach.server.metadata.MetaFixtures.form;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Attachment;
import io.mirach.model.Base;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Sealing;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SnapshotChangesTest {
    private static final VolumeId ID = new VolumeId(1);
    private static final LayerId FIRST = new LayerId(1);
    private static final LayerId SECOND = new LayerId(2);
    private static final long SNAPSHOT = 1;

    private MetaState state =
            MetaFixtures.after(form(), create("vm1"), new VolumeCommand.VolumeOpened(ID));

    private MetaReply apply(MetaCommand command) {
        MetaTransition transition = MetaTransition.apply(state, command);
        if (transition.reply().code() != ErrorCode.OK) {
            assertThat(transition.next()).as("a refusal changes nothing").isEqualTo(state);
        }
        state = transition.next();
        return transition.reply();
    }

    private Volume volume() {
        return state.image().orElseThrow().volumes().get(ID);
    }

    private static MetaCommand take(String name) {
        return new SnapshotCommand.CreateSnapshot(ID, name, 5000, false);
    }

    private void attachShared(String gateway) {
        apply(
                        new AccessCommand.Attach(
                                ID,
                                Attachment.Mode.SHARED,
                                gateway,
                                "host",
                                "proof",
                                false,
                                0,
                                List.of(),
                                0))
                .orThrow();
    }

    private void admitAll() {
        apply(admitted(1, state.image().orElseThrow().accessTo(ID).admissionVersion())).orThrow();
    }

    @Test
    void withOneWriterTheNewHeadIsOpenAtOnce() {
        apply(attach(1, "gw", "proof"));
        admitAll();
        assertThat(apply(take("one")).id()).isEqualTo(SNAPSHOT);
        assertThat(volume().head()).isEqualTo(SECOND);
        assertThat(volume().sealing()).contains(sealingOf(SNAPSHOT, FIRST, SECOND));
        assertThat(volume().snapshots())
                .containsExactly(
                        snapshotOf(SNAPSHOT, "one", FIRST, 1 << 30, Snapshot.State.SEALING, 5000));
        apply(new SnapshotCommand.LayerSealed(ID, SNAPSHOT)).orThrow();
        assertThat(volume().sealing()).isEmpty();
        assertThat(volume().head()).isEqualTo(SECOND);
        assertThat(volume().snapshotNamed("one").orElseThrow().state())
                .isEqualTo(Snapshot.State.READY);
        MetaState before = state;
        apply(new SnapshotCommand.LayerSealed(ID, SNAPSHOT)).orThrow();
        apply(new SnapshotCommand.AbortSnapshot(ID, SNAPSHOT)).orThrow();
        assertThat(state).as("late ones change nothing").isEqualTo(before);
    }

    @Test
    void withSeveralWritersTheNewHeadOpensOnceAllHaveSealed() {
        attachShared("gw1");
        attachShared("gw2");
        admitAll();
        apply(take("one")).orThrow();
        assertThat(volume().head()).isEqualTo(FIRST);
        assertThat(volume().seals()).as("nobody is told of it").isEmpty();
        apply(new SnapshotCommand.LayerSealed(ID, SNAPSHOT)).orThrow();
        assertThat(volume().head()).isEqualTo(SECOND);
        assertThat(volume().seals()).containsExactly(sealingOf(SNAPSHOT, FIRST, SECOND));
        assertThat(volume().snapshotNamed("one").orElseThrow().state())
                .isEqualTo(Snapshot.State.READY);
    }

    @Test
    void oneThatWasRevokedCountsUntilTheGroupsHaveHeardOfIt() {
        apply(attach(1, "gw1", "proof"));
        admitAll();
        apply(
                new AccessCommand.Attach(
                        ID,
                        Attachment.Mode.READ_WRITE,
                        "gw2",
                        "host",
                        "proof",
                        true,
                        0,
                        List.of(),
                        0));
        apply(take("one")).orThrow();
        assertThat(volume().head()).isEqualTo(FIRST);
    }

    @Test
    void aMigrationHasTwoWriters() {
        apply(attach(1, "gw1", "proof"));
        admitAll();
        apply(
                new AccessCommand.Attach(
                        ID,
                        Attachment.Mode.READ_WRITE,
                        "gw2",
                        "host",
                        "proof",
                        false,
                        1000,
                        List.of(),
                        0));
        apply(take("one")).orThrow();
        assertThat(volume().head()).isEqualTo(FIRST);
    }

    @Test
    void aSecondWriterWaitsForASnapshotWhoseHeadIsOpen() {
        attachShared("gw1");
        admitAll();
        apply(take("one")).orThrow();
        MetaCommand second =
                new AccessCommand.Attach(
                        ID, Attachment.Mode.SHARED, "gw2", "host", "proof", false, 0, List.of(), 0);
        assertThat(apply(second).code()).isEqualTo(ErrorCode.VOLUME_NOT_READY);
        MetaCommand reader =
                new AccessCommand.Attach(
                        ID,
                        Attachment.Mode.READ_ONLY,
                        "gw3",
                        "host",
                        "proof",
                        false,
                        0,
                        List.of(),
                        0);
        assertThat(apply(reader).code()).isEqualTo(ErrorCode.OK);
        apply(new SnapshotCommand.LayerSealed(ID, SNAPSHOT)).orThrow();
        assertThat(apply(second).code()).isEqualTo(ErrorCode.OK);
    }

    @Test
    void whoTakesOverFromAnotherWaitsForNoSnapshot() {
        apply(attach(1, "gw", "proof"));
        admitAll();
        apply(take("one")).orThrow();
        assertThat(apply(attach(1, "gw", "proof")).code()).isEqualTo(ErrorCode.OK);
    }

    @Test
    void aSnapshotThatIsGivenUpLeavesItsLayerAndItsName() {
        attachShared("gw1");
        attachShared("gw2");
        admitAll();
        apply(take("one")).orThrow();
        apply(new SnapshotCommand.AbortSnapshot(ID, SNAPSHOT)).orThrow();
        assertThat(volume().head()).as("writers go on").isEqualTo(SECOND);
        assertThat(volume().snapshotNamed("one")).isEmpty();
        assertThat(volume().sealing()).contains(sealingOf(SNAPSHOT, FIRST, SECOND));
        assertThat(apply(take("one")).code()).isEqualTo(ErrorCode.SNAPSHOT_NOT_READY);
        apply(new SnapshotCommand.LayerSealed(ID, SNAPSHOT)).orThrow();
        assertThat(volume().sealing()).isEmpty();
        assertThat(volume().snapshotNamed("one")).as("it does not come back").isEmpty();
        apply(take("one")).orThrow();
        apply(new SnapshotCommand.LayerSealed(ID, 2)).orThrow();
        assertThat(volume().seals())
                .containsExactly(sealingOf(1, FIRST, SECOND), sealingOf(2, SECOND, new LayerId(3)));
        assertThat(volume().firstLayer()).isEqualTo(FIRST);
    }

    @Test
    void oneAtATimeAndNamesOnce() {
        apply(take("one")).orThrow();
        assertThat(apply(take("two")).code()).isEqualTo(ErrorCode.SNAPSHOT_NOT_READY);
        apply(new SnapshotCommand.LayerSealed(ID, SNAPSHOT)).orThrow();
        assertThat(apply(take("one")).code()).isEqualTo(ErrorCode.SNAPSHOT_EXISTS);
        assertThat(apply(take("One")).code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
        assertThat(
                        apply(new SnapshotCommand.CreateSnapshot(new VolumeId(9), "one", 0, false))
                                .code())
                .isEqualTo(ErrorCode.NO_SUCH_VOLUME);
        assertThat(apply(take("two")).code()).isEqualTo(ErrorCode.OK);
    }

    @Test
    void thereAreOnlySoMany() {
        for (int i = 1; i <= Snapshot.MAX_PER_VOLUME; i++) {
            long id = apply(take("s" + i)).orThrow().id();
            apply(new SnapshotCommand.LayerSealed(ID, id)).orThrow();
        }
        assertThat(apply(take("more")).code()).isEqualTo(ErrorCode.TOO_MANY_SNAPSHOTS);
    }

    @Test
    void aVolumeThatHasSnapshotsIsDeletedOnlyWithThem() {
        apply(take("one")).orThrow();
        assertThat(apply(new VolumeCommand.DeleteVolume(ID)).code())
                .isEqualTo(ErrorCode.HAS_SNAPSHOTS);
        apply(new VolumeCommand.DeleteVolumeAndSnapshots(ID, 0)).orThrow();
        assertThat(volume().state()).isEqualTo(Volume.State.DELETING);
        apply(new SnapshotCommand.LayerSealed(ID, SNAPSHOT)).orThrow();
        apply(new VolumeCommand.VolumeDropped(ID)).orThrow();
        assertThat(state.image().orElseThrow().volumes()).isEmpty();
        apply(new SnapshotCommand.LayerSealed(ID, SNAPSHOT)).orThrow();
    }

    @Test
    void layersOfAGivenUpSnapshotDoNotKeepAVolume() {
        apply(take("one")).orThrow();
        apply(new SnapshotCommand.AbortSnapshot(ID, SNAPSHOT)).orThrow();
        assertThat(apply(new VolumeCommand.DeleteVolume(ID)).code()).isEqualTo(ErrorCode.OK);
    }

    private static MetaCommand rollBack(long snapshot, String... keepAs) {
        return new SnapshotCommand.RollBack(ID, snapshot, Stream.of(keepAs).findFirst(), 6000);
    }

    @Test
    void aRollbackPutsTheHeadOnTheSnapshotAndKeepsNewerOnes() {
        apply(take("one")).orThrow();
        apply(new SnapshotCommand.LayerSealed(ID, SNAPSHOT)).orThrow();
        apply(take("two")).orThrow();
        assertThat(apply(rollBack(SNAPSHOT)).code()).isEqualTo(ErrorCode.SNAPSHOT_NOT_READY);
        apply(new SnapshotCommand.LayerSealed(ID, 2)).orThrow();
        assertThat(apply(rollBack(SNAPSHOT, "two")).code()).isEqualTo(ErrorCode.SNAPSHOT_EXISTS);
        assertThat(apply(rollBack(9)).code()).isEqualTo(ErrorCode.NO_SUCH_SNAPSHOT);
        assertThat(apply(rollBack(SNAPSHOT, "before")).id()).isEqualTo(3);
        Optional<Base> base = Optional.of(new Base(SNAPSHOT, new LayerId(4)));
        assertThat(volume().head()).as("open at once").isEqualTo(new LayerId(4));
        assertThat(volume().headBase()).isEqualTo(base);
        assertThat(volume().sealing())
                .contains(new Sealing(3, new LayerId(3), new LayerId(4), base));
        apply(new SnapshotCommand.AbortSnapshot(ID, 3)).orThrow();
        assertThat(volume().snapshotNamed("before").orElseThrow().state())
                .as("it is not given up")
                .isEqualTo(Snapshot.State.SEALING);
        apply(new SnapshotCommand.LayerSealed(ID, 3)).orThrow();
        assertThat(volume().snapshots())
                .extracting(Snapshot::name)
                .containsExactly("one", "two", "before");
        assertThat(volume().seals())
                .containsExactly(
                        sealingOf(1, FIRST, SECOND),
                        sealingOf(2, SECOND, new LayerId(3)),
                        new Sealing(3, new LayerId(3), new LayerId(4), base));
        apply(take("four")).orThrow();
        assertThat(volume().tree().under(4)).contains(SNAPSHOT);
        assertThat(volume().headBase()).isEmpty();
    }

    @Test
    void aVolumeInUseIsNotRolledBack() {
        apply(take("one")).orThrow();
        apply(new SnapshotCommand.LayerSealed(ID, SNAPSHOT)).orThrow();
        apply(attach(1, "gw", "proof"));
        assertThat(apply(rollBack(SNAPSHOT)).code()).isEqualTo(ErrorCode.VOLUME_IN_USE);
        admitAll();
        apply(MetaFixtures.release(1, 1)).orThrow();
        assertThat(apply(rollBack(SNAPSHOT)).code())
                .as("a placement group may admit it yet")
                .isEqualTo(ErrorCode.VOLUME_IN_USE);
        admitAll();
        apply(rollBack(SNAPSHOT)).orThrow();
        assertThat(volume().snapshotNamed("rolled-back")).as("nobody sees it").isEmpty();
        apply(new SnapshotCommand.LayerSealed(ID, 2)).orThrow();
        assertThat(state.image().orElseThrow().unneededSnapshots(volume())).containsExactly(2L);
    }

    @Test
    void aVolumeWhoseGroupIsRecoveredKeepsItsSnapshots() {
        apply(take("one")).orThrow();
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
        assertThat(volume().state()).isEqualTo(Volume.State.CREATING);
        assertThat(apply(take("two")).code()).isEqualTo(ErrorCode.VOLUME_NOT_READY);
        apply(new VolumeCommand.VolumeOpened(ID)).orThrow();
        apply(new SnapshotCommand.LayerSealed(ID, SNAPSHOT)).orThrow();
        assertThat(volume().snapshotNamed("one").orElseThrow().state())
                .isEqualTo(Snapshot.State.READY);
    }

    @Test
    void aVolumeWrittenBeforeThereWereSnapshotsHasNone() throws Exception {
        var json = Json.mapper().valueToTree(volume());
        ((com.fasterxml.jackson.databind.node.ObjectNode) json)
                .remove(List.of("snapshots", "sealing", "headBase", "origin"));
        assertThat(Json.mapper().treeToValue(json, Volume.class)).isEqualTo(volume());
        apply(take("one")).orThrow();
        assertThat(Json.mapper().treeToValue(Json.mapper().valueToTree(volume()), Volume.class))
                .isEqualTo(volume());
        assertThat(volume().sealing()).isNotEqualTo(Optional.empty());
        json = Json.mapper().valueToTree(volume());
        ((com.fasterxml.jackson.databind.node.ObjectNode) json.get("snapshots").get(0))
                .remove(List.of("base", "protection"));
        ((com.fasterxml.jackson.databind.node.ObjectNode) json.get("sealing")).remove("base");
        assertThat(Json.mapper().treeToValue(json, Volume.class)).isEqualTo(volume());
    }
}
