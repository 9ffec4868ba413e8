package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Project;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.Backup;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.server.TestRecords;
import io.mirach.server.metadata.backup.BackupChange;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PoolChangesTest {

    private static final long GIB = 1L << 30;
    private static final Pool FAST = MetaFixtures.pool("fast", Optional.empty());
    private static final List<PlacementGroupId> SLOTS =
            Collections.nCopies(64, new PlacementGroupId(4));

    private final BackupSite site = new BackupSite(1);

    @BeforeEach
    void addPool() {
        done(new LayoutCommand.SetPool(Optional.empty(), FAST));
        done(MetaFixtures.addGroup(FAST, 3));
        done(new GroupCommand.ActivateGroup(SLOTS.get(0)));
    }

    private long done(MetaCommand command) {
        long id = site.log(command).orThrow().id();
        site.settle();
        return id;
    }

    private static MetaCommand create(String name, long sizeBytes) {
        return TestRecords.createVolume(name, sizeBytes, 4 << 20, SLOTS, 0, false);
    }

    private static MetaCommand limit(String project, String pool, long maxBytes) {
        Optional<Long> stays = Optional.empty();
        return new ReplayOnly.SetProject(
                project,
                new Project.QuotaChange(
                        stays, stays, stays, stays, stays, Optional.of(Map.of(pool, maxBytes))));
    }

    private static MetaCommand limitPool(long maxBytes) {
        return new LayoutCommand.SetPool(
                Optional.of(FAST), MetaFixtures.pool("fast", Optional.of(maxBytes)));
    }

    private static MetaCommand move(VolumeId volume, String project) {
        return new VolumeCommand.SetLabels(
                volume, new VolumeLabels.Change(Optional.of(project), Map.of(), List.of()));
    }

    @Test
    void nothingGrowsBeyondAProjectsLimit() {
        nothingGrowsAfter(limit("default", "fast", GIB));
    }

    @Test
    void nothingGrowsBeyondAPoolsLimitAndTheRefusalHasNoFigures() {
        nothingGrowsAfter(limitPool(GIB));
        assertThatThrownBy(() -> done(create("new", GIB))).hasMessageMatching("\\D*pool fast\\D*");
    }

    private void nothingGrowsAfter(MetaCommand limit) {
        VolumeId old = new VolumeId(done(create("old", GIB)));
        done(new VolumeCommand.TrashVolume(old, false, 0, 1000));
        VolumeId db = new VolumeId(done(create("db", 3 * GIB)));
        long snapshot = done(new SnapshotCommand.CreateSnapshot(db, "large", 0, false));
        done(limit);
        done(new VolumeCommand.ResizeVolume(db, 2 * GIB, true, false));
        done(new VolumeCommand.ResizeVolume(db, GIB / 2, true, false));
        done(new VolumeCommand.ResizeVolume(db, GIB, false, false));
        Backup backup = site.backUp(site.schedule(BackupSite.RULES, site.create("plain"))).get(0);
        for (MetaCommand more :
                List.of(
                        create("new", 1 << 20),
                        new VolumeCommand.ResizeVolume(db, GIB + 4096, false, false),
                        TestRecords.cloneVolume(db, snapshot, false, "clone", 3 * GIB, 0),
                        new VolumeCommand.RestoreVolume(old, "old"),
                        new BackupCommand(
                                new BackupChange.Follow(
                                        "paris",
                                        false,
                                        List.of(
                                                new BackupChange.Target(
                                                        backup,
                                                        Optional.empty(),
                                                        "back",
                                                        "default",
                                                        SLOTS,
                                                        Optional.empty())),
                                        0)))) {
            assertThat(site.log(more).code()).as("%s", more).isEqualTo(ErrorCode.OVER_QUOTA);
        }
        assertThat(site.image().bytesByPool()).isEqualTo(Map.of("default", GIB, "fast", GIB));
    }

    @Test
    void aVolumeMovesWithinAFullPoolButNotToAProjectThatIsBarred() {
        VolumeId db = new VolumeId(done(create("db", GIB)));
        done(limitPool(0));
        done(limit("web", "fast", 0));
        done(limit("web", "default", 5));
        assertThat(site.log(move(db, "web")).code()).isEqualTo(ErrorCode.OVER_QUOTA);
        done(limit("web", "fast", -1));
        done(move(db, "web"));
        assertThat(site.image().bytesByPool("web")).isEqualTo(Map.of("fast", GIB));
        assertThat(site.image().bytesByPool("default")).isEmpty();
    }

    @Test
    void aLimitNeedsItsPoolAndLeavesNoTrace() throws Exception {
        assertThat(site.log(limit("web", "fats", 1)).code()).isEqualTo(ErrorCode.NO_SUCH_POOL);
        assertThat(site.log(limit("web", "fast", -2)).code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
        done(limit("web", "fast", 1));
        done(limit("web", "fast", -1));
        assertThat(Json.mapper().writeValueAsString(site.image().project("web")))
                .doesNotContain("Pools");
    }

    @Test
    void aBackupNamesItsPoolUnlessThatIsTheDefault() {
        VolumeId db = new VolumeId(done(create("db", GIB)));
        assertThat(site.backUp(site.schedule(BackupSite.RULES, db, site.create("plain"))))
                .map(backup -> backup.volume().pool())
                .containsExactly(Optional.of("fast"), Optional.empty());
    }
}
