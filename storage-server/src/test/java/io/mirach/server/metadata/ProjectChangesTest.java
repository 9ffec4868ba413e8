package io.mirach.server.metadata;

import static io.mirach.server.metadata.MetaFixtures.form;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Project;
import io.mirach.model.Protection;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.server.TestRecords;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ProjectChangesTest {
    private static final long GIB = 1L << 30;
    private static final long DAY = 86_400_000;

    private MetaState state =
            MetaFixtures.after(form(), quota(Optional.of(4 * GIB), Optional.of(2L)));

    private static MetaCommand quota(Optional<Long> maxBytes, Optional<Long> maxVolumes) {
        return new ReplayOnly.SetProject(
                "web", new Project.QuotaChange(maxBytes, maxVolumes, Optional.of(1L)));
    }

    private MetaReply apply(MetaCommand command) {
        MetaTransition transition = MetaTransition.apply(state, command);
        if (transition.reply().code() != ErrorCode.OK) {
            assertThat(transition.next()).as("a refusal changes nothing").isEqualTo(state);
        }
        state = transition.next();
        return transition.reply();
    }

    private MetaReply create(String name, long sizeBytes, String project) {
        MetaReply created =
                apply(
                        new VolumeCommand.CreateVolume(
                                name,
                                sizeBytes,
                                4 << 20,
                                MetaFixtures.slots(),
                                0,
                                VolumeOptions.DEFAULT,
                                new VolumeLabels(project, Map.of()),
                                Optional.empty()));
        if (created.code() == ErrorCode.OK) {
            apply(new VolumeCommand.VolumeOpened(new VolumeId(created.id()))).orThrow();
        }
        return created;
    }

    private VolumeId id(String name) {
        return image().volumeNamed(name).orElseThrow().id();
    }

    private ClusterImage image() {
        return state.image().orElseThrow();
    }

    private Project.Use use() {
        return image().volumes().useOf("web");
    }

    @Test
    void noVolumeIsCreatedOrGrowsBeyondTheQuota() {
        create("a", 3 * GIB, "web").orThrow();
        assertThat(create("b", 2 * GIB, "web").code()).isEqualTo(ErrorCode.OVER_QUOTA);
        create("b", GIB, "web").orThrow();
        assertThat(apply(new VolumeCommand.ResizeVolume(id("b"), 2 * GIB, false, false)).code())
                .isEqualTo(ErrorCode.OVER_QUOTA);
        assertThat(use()).isEqualTo(new Project.Use(4 * GIB, 2, 0));
        create("other", 100 * GIB, VolumeLabels.DEFAULT_PROJECT).orThrow();
    }

    @Test
    void aVolumeThatGrowsCountsAtOnceByItsNewSize() {
        create("a", GIB, "web").orThrow();
        apply(new VolumeCommand.ResizeVolume(id("a"), 3 * GIB, false, false)).orThrow();
        assertThat(create("b", 2 * GIB, "web").code()).isEqualTo(ErrorCode.OVER_QUOTA);
        assertThat(use().bytes()).isEqualTo(3 * GIB);
    }

    @Test
    void snapshotsCountOverAllVolumes() {
        create("a", GIB, "web").orThrow();
        create("b", GIB, "web").orThrow();
        apply(new SnapshotCommand.CreateSnapshot(id("a"), "one", 0, false)).orThrow();
        assertThat(apply(new SnapshotCommand.CreateSnapshot(id("b"), "one", 0, false)).code())
                .isEqualTo(ErrorCode.OVER_QUOTA);
    }

    @Test
    void theTrashIsFreeButWhatComesBackCounts() {
        create("a", 3 * GIB, "web").orThrow();
        VolumeId thrownAway = id("a");
        apply(new VolumeCommand.TrashVolume(thrownAway, false, 0, 1000)).orThrow();
        create("b", 2 * GIB, "web").orThrow();
        MetaCommand restore = new VolumeCommand.RestoreVolume(thrownAway, "a");
        assertThat(apply(restore).code()).isEqualTo(ErrorCode.OVER_QUOTA);
        apply(quota(Optional.of(Project.Quota.UNLIMITED), Optional.empty())).orThrow();
        apply(restore).orThrow();
    }

    @Test
    void volumesMoveToProjectsThatHaveRoom() {
        create("a", 5 * GIB, VolumeLabels.DEFAULT_PROJECT).orThrow();
        MetaCommand move =
                new VolumeCommand.SetLabels(
                        id("a"), new VolumeLabels.Change(Optional.of("web"), Map.of(), List.of()));
        assertThat(apply(move).code()).isEqualTo(ErrorCode.OVER_QUOTA);
        assertThat(create("b", GIB, "typo").code()).isEqualTo(ErrorCode.NO_SUCH_PROJECT);
    }

    @Test
    void whoHasMoreThanALoweredQuotaKeepsItAndMayShrink() {
        create("a", 4 * GIB, "web").orThrow();
        apply(quota(Optional.of(GIB), Optional.empty())).orThrow();
        apply(new VolumeCommand.ResizeVolume(id("a"), 2 * GIB, true, false)).orThrow();
        assertThat(use().bytes()).isEqualTo(2 * GIB);
    }

    @Test
    void aProjectIsRemovedOnceItsLastVolumeIsGoneForGood() {
        create("a", GIB, "web").orThrow();
        VolumeId id = id("a");
        apply(new VolumeCommand.TrashVolume(id, false, 0, 1000)).orThrow();
        MetaCommand remove = new VolumeCommand.RemoveProject("web");
        assertThat(apply(remove).code()).isEqualTo(ErrorCode.CONFLICT);
        apply(new VolumeCommand.PurgeVolume(id, 0)).orThrow();
        apply(remove).orThrow();
        assertThat(image().hasProject("web")).isFalse();
    }

    @Test
    void tagsAreChangedOneByOne() {
        create("a", GIB, "web").orThrow();
        apply(label(Map.of("env", "test", "owner", "ann"), List.of())).orThrow();
        apply(label(Map.of("env", "live"), List.of("owner"))).orThrow();
        assertThat(image().volumeNamed("a").orElseThrow().lifecycle().labels())
                .isEqualTo(new VolumeLabels("web", Map.of("env", "live")));
    }

    private MetaCommand label(Map<String, String> tags, List<String> untag) {
        return new VolumeCommand.SetLabels(
                id("a"), new VolumeLabels.Change(Optional.empty(), tags, untag));
    }

    private Project.Quota limit(String project, String json) throws Exception {
        Project.QuotaChange change =
                Json.mapper().readValue(json.replace('\'', '"'), Project.QuotaChange.class);
        apply(logged(new VolumeCommand.SetProjectLimits(project, change, change.defaults())))
                .orThrow();
        return image().project(project).quota();
    }

    private static MetaCommand logged(MetaCommand command) {
        return MetaCommandCodec.decode(MetaCommandCodec.encodeNew(command));
    }

    private long snapshot(String volume) {
        long taken =
                apply(new SnapshotCommand.CreateSnapshot(id(volume), "s", 0, false)).orThrow().id();
        apply(new SnapshotCommand.LayerSealed(id(volume), taken)).orThrow();
        return taken;
    }

    private static Project.Quota fiveBytes(Optional<Long> trashBytes, Optional<Long> lockMs) {
        return new Project.Quota(5, -1, -1, trashBytes, lockMs, Optional.empty());
    }

    @Test
    void onlyANewProjectWithAQuotaGetsDefaults() throws Exception {
        assertThat(limit("new", "{'maxBytes': 5}"))
                .isEqualTo(fiveBytes(Optional.of(10L), Optional.of(366 * DAY)));
        assertThat(limit("named", "{'maxBytes': 5, 'maxTrashBytes': -1, 'maxLockMs': 0}"))
                .isEqualTo(fiveBytes(Optional.empty(), Optional.of(0L)));
        assertThat(limit("free", "{}")).isEqualTo(Project.Quota.NONE);
        for (String old : List.of("free", VolumeLabels.DEFAULT_PROJECT)) {
            assertThat(limit(old, "{'maxBytes': 5}"))
                    .isEqualTo(fiveBytes(Optional.empty(), Optional.empty()));
        }
    }

    @Test
    void aQuotaWithoutLimitsOnTrashAndLocksKeepsItsBytes() throws Exception {
        MetaCommand old = quota(Optional.of(GIB), Optional.empty());
        assertThat(logged(old)).isEqualTo(old);
        assertThat(old.described() + Json.mapper().writeValueAsString(image().project("web")))
                .doesNotContain("Trash", "Lock");
    }

    @Test
    void aLockIsNoLongerThanTheProjectAllowsAndOutlastsALoweredLimit() throws Exception {
        create("a", GIB, "web").orThrow();
        long snapshot = snapshot("a");
        limit("web", "{'maxLockMs': 100}");
        assertThat(lock(snapshot, new Protection(false, 1101))).isEqualTo(ErrorCode.OVER_QUOTA);
        assertThat(lock(snapshot, new Protection(false, 1100))).isEqualTo(ErrorCode.OK);
        limit("web", "{'maxLockMs': 0}");
        assertThat(lock(snapshot, new Protection(true, 1100))).isEqualTo(ErrorCode.OK);
        assertThat(lock(snapshot, Protection.NONE)).isEqualTo(ErrorCode.SNAPSHOT_PROTECTED);
    }

    private ErrorCode lock(long snapshot, Protection protection) {
        return apply(new SnapshotCommand.ProtectSnapshot(id("a"), snapshot, protection, 1000))
                .code();
    }

    @Test
    void aFullTrashTakesNoMoreUntilItIsPurged() throws Exception {
        limit("web", "{'maxTrashBytes': " + 2 * GIB + "}");
        create("a", 2 * GIB, "web").orThrow();
        VolumeId first = id("a");
        snapshot("a");
        apply(new VolumeCommand.ResizeVolume(first, GIB, true, false)).orThrow();
        apply(new VolumeCommand.TrashVolume(first, true, 0, DAY)).orThrow();
        create("b", GIB, "web").orThrow();
        create("c", GIB, "web").orThrow();
        MetaCommand second = new VolumeCommand.TrashVolume(id("b"), false, 0, DAY);
        assertThat(apply(second).code()).isEqualTo(ErrorCode.OVER_QUOTA);
        apply(new VolumeCommand.TrashVolumeDeferred(id("c"), false, 0, 0)).orThrow();
        apply(new VolumeCommand.PurgeVolume(first, 0)).orThrow();
        apply(second).orThrow();
        assertThat(image().volumes().trashBytesOf("web")).isEqualTo(GIB);
    }

    @Test
    void fromLevel7AFullTrashLeavesClonesTheirOwnLimit() throws Exception {
        limit("web", "{'maxTrashBytes': " + GIB + "}");
        create("old", GIB, "web").orThrow();
        apply(new VolumeCommand.TrashVolume(id("old"), false, 0, DAY)).orThrow();
        create("a", GIB, "web").orThrow();
        long snapshot = snapshot("a");
        apply(TestRecords.cloneVolume(id("a"), snapshot, false, "b", GIB, 0)).orThrow();
        MetaCommand deferred = new SnapshotCommand.DeleteSnapshotDeferred(id("a"), snapshot, 0);
        state = state.with(new ClusterLevel(6, 6));
        assertThat(apply(deferred).code()).isEqualTo(ErrorCode.OVER_QUOTA);
        state = state.with(new ClusterLevel(7, 7));
        assertThat(apply(new VolumeCommand.TrashVolume(id("b"), false, 0, DAY)).code())
                .isEqualTo(ErrorCode.OVER_QUOTA);
        apply(deferred).orThrow();
        assertThat(apply(new VolumeCommand.TrashVolumeDeferred(id("a"), true, 0, 0)).code())
                .isEqualTo(ErrorCode.OVER_QUOTA);
    }

    @Test
    void whatIsKeptForClonesCountsAsTrash() throws Exception {
        limit("web", "{'maxTrashBytes': 0}");
        create("a", GIB, "web").orThrow();
        long snapshot = snapshot("a");
        apply(TestRecords.cloneVolume(id("a"), snapshot, false, "b", GIB, 0)).orThrow();
        MetaCommand deferred = new SnapshotCommand.DeleteSnapshotDeferred(id("a"), snapshot, 0);
        assertThat(apply(deferred).code()).isEqualTo(ErrorCode.OVER_QUOTA);
        assertThat(apply(new VolumeCommand.TrashVolumeDeferred(id("a"), true, 0, 0)).code())
                .isEqualTo(ErrorCode.OVER_QUOTA);
        limit("web", "{'maxTrashBytes': " + GIB + "}");
        apply(deferred).orThrow();
        assertThat(image().volumes().trashBytesOf("web")).isEqualTo(GIB);
        apply(new VolumeCommand.VolumeFlattened(id("b"), snapshot)).orThrow();
        assertThat(image().volumes().trashBytesOf("web")).isZero();
    }
}
