package io.mirach.server.metadata;

import static io.mirach.server.TestRecords.scheduleWith;
import static io.mirach.server.metadata.MetaFixtures.create;
import static io.mirach.server.metadata.MetaFixtures.form;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.IoLimits;
import io.mirach.model.IoLimitsChange;
import io.mirach.model.Origin;
import io.mirach.model.Project;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.TestRecords;
import io.mirach.server.metadata.VolumeCommand.CloneHead.Recent;
import io.mirach.server.placement.Upkeep;
import io.mirach.server.placement.VolumeAgenda;
import io.mirach.server.placement.VolumeStep;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class CloneChangesTest {
    private static final VolumeId PARENT = new VolumeId(1);
    private static final VolumeId CLONE = new VolumeId(2);
    private static final long SIZE_BYTES = 1 << 30;

    private MetaState state =
            MetaFixtures.after(
                    form(),
                    create("golden"),
                    new VolumeCommand.VolumeOpened(PARENT),
                    new ReplayOnly.SetStrictReads(PARENT, true),
                    new SnapshotCommand.CreateSnapshot(PARENT, "v1", 0, false),
                    new SnapshotCommand.LayerSealed(PARENT, 1));

    private MetaReply apply(MetaCommand command) {
        MetaTransition transition = MetaTransition.apply(state, command);
        if (transition.reply().code() != ErrorCode.OK) {
            assertThat(transition.next()).as("a refusal changes nothing").isEqualTo(state);
        }
        state = transition.next();
        return transition.reply();
    }

    private ClusterImage image() {
        return state.image().orElseThrow();
    }

    private Volume volume(VolumeId id) {
        return image().volumes().get(id);
    }

    private static MetaCommand cloneOf(long snapshot, String name, long sizeBytes) {
        return TestRecords.cloneVolume(PARENT, snapshot, false, name, sizeBytes, 7000);
    }

    @Test
    void aCloneIsCutAsItsParentIs() {
        apply(cloneOf(1, "vm1", 2 * SIZE_BYTES)).orThrow();
        Volume clone = volume(CLONE);
        assertThat(clone.state()).isEqualTo(Volume.State.CREATING);
        assertThat(clone.slots()).isEqualTo(volume(PARENT).slots());
        assertThat(clone.extentBytes()).isEqualTo(volume(PARENT).extentBytes());
        assertThat(clone.sizeBytes()).isEqualTo(2 * SIZE_BYTES);
        assertThat(clone.strictReads()).isTrue();
        assertThat(clone.limits()).isEqualTo(IoLimits.NONE);
        assertThat(clone.origin()).contains(new Origin(PARENT, 1, false, Optional.empty()));
        assertThat(clone.head().value()).isEqualTo(3);
    }

    @Test
    void whatCannotBeCloned() {
        assertThat(apply(cloneOf(1, "golden", SIZE_BYTES)).code())
                .isEqualTo(ErrorCode.VOLUME_EXISTS);
        assertThat(apply(cloneOf(1, "vm1", SIZE_BYTES / 2)).code())
                .isEqualTo(ErrorCode.INVALID_ARGUMENT);
        assertThat(apply(cloneOf(9, "vm1", SIZE_BYTES)).code())
                .isEqualTo(ErrorCode.NO_SUCH_SNAPSHOT);
        apply(new SnapshotCommand.CreateSnapshot(PARENT, "v2", 0, false)).orThrow();
        assertThat(apply(cloneOf(2, "vm1", SIZE_BYTES)).code())
                .isEqualTo(ErrorCode.SNAPSHOT_NOT_READY);
        assertThat(apply(cloneOf(1, "VM", SIZE_BYTES)).code())
                .isEqualTo(ErrorCode.INVALID_ARGUMENT);
    }

    @Test
    void aClonedSnapshotAndItsVolumeStayUntilTheCloneIsFlattenedOrGone() {
        apply(cloneOf(1, "vm1", SIZE_BYTES)).orThrow();
        apply(new VolumeCommand.VolumeOpened(CLONE)).orThrow();
        MetaReply refusal = apply(new SnapshotCommand.DeleteSnapshot(PARENT, 1, 0));
        assertThat(refusal.code()).isEqualTo(ErrorCode.HAS_CLONES);
        assertThat(refusal.detail())
                .isEqualTo("snapshot golden@v1 is what these clones read from: vm1");
        assertThat(refusal.remedy()).endsWith("mirach volume flatten vm1");
        assertThat(apply(new VolumeCommand.DeleteVolumeAndSnapshots(PARENT, 0)).code())
                .isEqualTo(ErrorCode.HAS_CLONES);

        apply(new VolumeCommand.FlattenVolume(CLONE)).orThrow();
        assertThat(volume(CLONE).origin()).contains(new Origin(PARENT, 1, true, Optional.empty()));
        assertThat(apply(new SnapshotCommand.DeleteSnapshot(PARENT, 1, 0)).code())
                .isEqualTo(ErrorCode.HAS_CLONES);
        apply(new VolumeCommand.VolumeFlattened(CLONE, 1)).orThrow();
        assertThat(volume(CLONE).origin()).isEmpty();
        assertThat(apply(new SnapshotCommand.DeleteSnapshot(PARENT, 1, 0)).code())
                .isEqualTo(ErrorCode.OK);
    }

    @Test
    void aSnapshotTakenForACloneGoesWithIt() {
        apply(TestRecords.cloneVolume(PARENT, 1, true, "vm1", SIZE_BYTES, 0)).orThrow();
        assertThat(volume(PARENT).snapshotNamed("v1")).isEmpty();
        assertThat(image().unneededSnapshots(volume(PARENT))).isEmpty();
        assertThat(apply(new VolumeCommand.DeleteVolume(PARENT)).code())
                .isEqualTo(ErrorCode.HAS_CLONES);
        apply(new VolumeCommand.DeleteVolume(CLONE)).orThrow();
        assertThat(image().unneededSnapshots(volume(PARENT))).as("still read").isEmpty();
        apply(new VolumeCommand.VolumeDropped(CLONE)).orThrow();
        assertThat(image().unneededSnapshots(volume(PARENT))).containsExactly(1L);
    }

    @Test
    void aCloneInTheTrashStillNeedsItsParentWhichCannotGoThere() {
        apply(cloneOf(1, "vm1", SIZE_BYTES)).orThrow();
        assertThat(apply(new VolumeCommand.TrashVolume(PARENT, true, 0, 1000)).code())
                .isEqualTo(ErrorCode.HAS_CLONES);
        apply(new VolumeCommand.TrashVolume(CLONE, false, 0, 1000)).orThrow();
        assertThat(apply(new SnapshotCommand.DeleteSnapshot(PARENT, 1, 0)).code())
                .isEqualTo(ErrorCode.HAS_CLONES);
        apply(new VolumeCommand.PurgeVolume(CLONE, 0)).orThrow();
        assertThat(apply(new VolumeCommand.TrashVolume(PARENT, true, 0, 1000)).code())
                .isEqualTo(ErrorCode.OK);
    }

    @Test
    void aCloneIsNoWayAroundLimits() {
        IoLimitsChange change =
                new IoLimitsChange(
                        Optional.of(100L),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty());
        apply(new VolumeCommand.SetIoLimits(PARENT, change)).orThrow();
        apply(cloneOf(1, "vm1", SIZE_BYTES)).orThrow();
        assertThat(volume(CLONE).limits().readIops()).isEqualTo(100);
        apply(cloneOf(1, "vm2", SIZE_BYTES)).orThrow();
        assertThat(apply(new SnapshotCommand.DeleteSnapshot(PARENT, 1, 0)).detail())
                .endsWith(": vm1, vm2");
    }

    private MetaReply cloneHead(String name, Optional<Recent> recent) {
        return apply(
                new VolumeCommand.CloneHead(
                        PARENT, recent, name, Optional.empty(), 0, Optional.empty()));
    }

    private static Optional<Recent> from(long snapshot) {
        return Optional.of(new Recent(snapshot, Optional.empty()));
    }

    private long originOf(MetaReply made) {
        return volume(new VolumeId(made.orThrow().id())).origin().orElseThrow().snapshot();
    }

    private MetaReply share(String gateway) {
        return apply(
                new AccessCommand.Attach(
                        PARENT,
                        Attachment.Mode.SHARED,
                        gateway,
                        "host",
                        "proof",
                        false,
                        0,
                        List.of(),
                        0));
    }

    @Test
    void aCloneOfTheHeadIsOneEntryAndOpensOnceItsSnapshotIsSealed() {
        VolumeAgenda agenda = new VolumeAgenda();
        assertThat(cloneHead("golden", Optional.empty()).code()).isEqualTo(ErrorCode.VOLUME_EXISTS);

        long cut = originOf(cloneHead("vm1", Optional.empty()));
        assertThat(agenda.plan(image(), 0, false))
                .singleElement()
                .isInstanceOf(VolumeStep.SealHead.class);

        apply(new SnapshotCommand.LayerSealed(PARENT, cut));
        assertThat(agenda.plan(image(), 0, false))
                .containsExactly(new VolumeStep.OpenVolume(volume(CLONE)));
        assertThat(volume(PARENT).snapshots()).filteredOn(Snapshot::visible).hasSize(1);
    }

    @Test
    void clonesShareOnlyAHiddenSnapshotThatIsRecent() {
        long cut = originOf(cloneHead("vm1", from(1)));
        assertThat(cut).as("not the user's").isEqualTo(2);
        assertThat(originOf(cloneHead("vm2", from(cut)))).isEqualTo(cut);
        assertThat(cloneHead("vm3", from(cut + 1)).code()).isEqualTo(ErrorCode.SNAPSHOT_NOT_READY);
        apply(new SnapshotCommand.LayerSealed(PARENT, cut));

        Optional<Recent> unwritten =
                Optional.of(new Recent(cut, Optional.of(volume(PARENT).head())));
        assertThat(originOf(cloneHead("vm3", unwritten))).isEqualTo(cut);
        long next = originOf(cloneHead("vm4", Optional.empty()));
        apply(new SnapshotCommand.LayerSealed(PARENT, next));
        assertThat(originOf(cloneHead("vm5", unwritten))).as("another head").isGreaterThan(next);
    }

    @Test
    void aSecondWriterWaitsForTheCutOfAClone() {
        share("gw1").orThrow();
        cloneHead("vm1", Optional.empty()).orThrow();

        assertThat(share("gw2").code()).isEqualTo(ErrorCode.VOLUME_NOT_READY);
    }

    @Test
    void aClosedHeadOpensAlsoIfTheCloneWasDeleted() {
        share("gw1").orThrow();
        share("gw2").orThrow();
        long cut = originOf(cloneHead("vm1", Optional.empty()));
        assertThat(volume(PARENT).head().value()).isEqualTo(cut);
        apply(new VolumeCommand.DeleteVolume(CLONE)).orThrow();

        apply(new SnapshotCommand.AbortSnapshot(PARENT, cut));

        assertThat(volume(PARENT).head().value()).isGreaterThan(cut);
    }

    @Test
    void aCloneThatIsGivenUpFreesItsNameAndItsKey() {
        MetaCommand once =
                new CreateOnce(
                        "key",
                        "",
                        9,
                        new VolumeCommand.CloneHead(
                                PARENT, from(2), "vm1", Optional.empty(), 0, Optional.empty()),
                        Optional.of(Receipt.Kind.VOLUME));
        long cut = originOf(apply(once));

        apply(new SnapshotCommand.AbortSnapshot(PARENT, cut));
        apply(new SnapshotCommand.LayerSealed(PARENT, cut));

        assertThat(volume(CLONE).state()).isEqualTo(Volume.State.DELETING);
        assertThat(originOf(apply(once))).isGreaterThan(cut);
    }

    @Test
    void aSnapshotThatIsGivenUpFreesItsKeyButNotThatOfAVolumeWithTheSameId() {
        long volume =
                apply(
                                new CreateOnce(
                                        "volume",
                                        "",
                                        9,
                                        create("vm1"),
                                        Optional.of(Receipt.Kind.VOLUME)))
                        .id();
        long snapshot =
                apply(
                                new CreateOnce(
                                        "snapshot",
                                        "",
                                        9,
                                        new SnapshotCommand.CreateSnapshot(PARENT, "v2", 0, false),
                                        Optional.of(Receipt.Kind.SNAPSHOT)))
                        .id();
        assertThat(snapshot).isEqualTo(volume);

        apply(new SnapshotCommand.AbortSnapshot(PARENT, snapshot));

        assertThat(state.receipts()).containsOnlyKeys("volume");
    }

    @Test
    void theLimitOfLayersNamesClonesAsItsCause() {
        for (int i = 1; i < Snapshot.MAX_PER_VOLUME; i++) {
            apply(
                    new SnapshotCommand.LayerSealed(
                            PARENT, originOf(cloneHead("vm" + i, Optional.empty()))));
        }

        assertThat(cloneHead("more", Optional.empty()).detail())
                .endsWith("511 are not listed, and stay for clones");
    }

    @Test
    void ofSeveralChangesNoneTakesEffectIfOneIsRefused() {
        MetaCommand relax = new ReplayOnly.SetStrictReads(PARENT, false);

        assertThat(apply(new AllOf(List.of(relax, create("golden")))).code())
                .isEqualTo(ErrorCode.VOLUME_EXISTS);
        apply(new AllOf(List.of(relax, create("other")))).orThrow();

        assertThat(volume(PARENT).strictReads()).isFalse();
        assertThat(image().volumeNamed("other")).isPresent();
    }

    private long snapshot(String name) {
        long id = apply(new SnapshotCommand.CreateSnapshot(PARENT, name, 0, false)).orThrow().id();
        apply(new SnapshotCommand.LayerSealed(PARENT, id));
        return id;
    }

    /** Returns what the clone rests on, after those groups found its source equal to v1. */
    private long onTwin(long source, String name, UUID... raftGroups) {
        return originOf(
                apply(
                        new CloneOnTwin(
                                cloneOf(source, name, 2 * SIZE_BYTES),
                                1,
                                source,
                                List.of(raftGroups))));
    }

    @Test
    void aCloneOnATwinBelongsToItsSourceButKeepsOnlyTheTwin() {
        apply(cloneOf(1, "vm1", SIZE_BYTES)).orThrow();
        long source = snapshot("temporary");
        assertThat(onTwin(source, "vm2")).isEqualTo(1);

        assertThat(apply(new SnapshotCommand.DeleteSnapshot(PARENT, source, 0)).detail())
                .endsWith(": vm2");
        apply(new SnapshotCommand.DeleteSnapshotDeferred(PARENT, source, 0)).orThrow();
        apply(new VolumeCommand.VolumeFlattened(CLONE, 1));
        apply(new SnapshotCommand.DeleteSnapshot(PARENT, 1, 0)).orThrow();

        assertThat(image().unneededSnapshots(volume(PARENT))).containsExactly(source);
        assertThat(
                        apply(
                                        new CloneOnTwin(
                                                cloneOf(source, "vm3", SIZE_BYTES),
                                                1,
                                                source,
                                                List.of()))
                                .code())
                .isEqualTo(ErrorCode.NO_SUCH_SNAPSHOT);
    }

    @Test
    void aTwinExpiresOnceItHasNoClonesOfItsOwnAndFitsTheTrash() {
        long twin =
                apply(new SnapshotCommand.CreateSnapshot(PARENT, "hourly", 0, true)).orThrow().id();
        apply(new SnapshotCommand.LayerSealed(PARENT, twin));
        apply(cloneOf(twin, "vm1", SIZE_BYTES)).orThrow();
        long source = snapshot("temporary");
        assertThat(
                        originOf(
                                apply(
                                        new CloneOnTwin(
                                                cloneOf(source, "vm2", SIZE_BYTES),
                                                twin,
                                                source,
                                                List.of()))))
                .isEqualTo(twin);
        long hourMs = 3_600_000;
        var schedule = scheduleWith(List.of(new SnapshotSchedule.Rule(hourMs, 2 * hourMs)));
        assertThat(Upkeep.expired(schedule, image(), volume(PARENT), 9 * hourMs)).isEmpty();

        apply(new VolumeCommand.VolumeFlattened(CLONE, twin));

        assertThat(Upkeep.expired(schedule, image(), volume(PARENT), 9 * hourMs))
                .extracting(Snapshot::id)
                .containsExactly(twin);

        limitTrash(SIZE_BYTES - 1);
        assertThat(Upkeep.expired(schedule, image(), volume(PARENT), 9 * hourMs)).isEmpty();
        limitTrash(SIZE_BYTES);
        assertThat(Upkeep.expired(schedule, image(), volume(PARENT), 9 * hourMs)).hasSize(1);
    }

    private void limitTrash(long bytes) {
        Optional<Long> same = Optional.empty();
        var change =
                new Project.QuotaChange(
                        same, same, same, Optional.of(bytes), same, Optional.empty());
        String project = volume(PARENT).project();
        apply(new VolumeCommand.SetProjectLimits(project, change, change.defaults())).orThrow();
    }

    @Test
    void anOutdatedComparisonMakesAnOrdinaryClone() {
        long source = snapshot("temporary");
        assertThat(onTwin(source, "vm1")).as("the twin has no clone").isEqualTo(source);
        apply(cloneOf(1, "vm2", SIZE_BYTES)).orThrow();
        assertThat(onTwin(source, "vm3", new UUID(7, 7)))
                .as("a group was recovered")
                .isEqualTo(source);
        assertThat(CloneOnTwin.candidates(image(), volume(PARENT), 2 * SIZE_BYTES)).isEmpty();

        long head = volume(PARENT).head().value();
        assertThat(headOnTwin(head, "vm4")).isEqualTo(1);
        snapshot("later");
        assertThat(headOnTwin(head, "vm5")).as("another head").isGreaterThan(head);
    }

    private long headOnTwin(long head, String name) {
        MetaCommand plain =
                new VolumeCommand.CloneHead(
                        PARENT, Optional.empty(), name, Optional.empty(), 0, Optional.empty());
        return originOf(apply(new CloneOnTwin(plain, 1, head, List.of())));
    }
}
