package io.mirach.backup.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.BackupId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FollowingTest {
    private static final UUID DATA = new UUID(0, 1);
    private static final UUID LOG = new UUID(0, 2);

    private static List<Long> newest(List<Long> ofData, List<Long> ofLog) {
        return Following.newestSets(
                        Stream.of(DATA, LOG)
                                .map(
                                        chain ->
                                                new BackupJob.Target(
                                                        new VolumeId(1),
                                                        new BackupId(chain, 3),
                                                        true,
                                                        Optional.empty()))
                                .toList(),
                        Map.of(DATA, ofData, LOG, ofLog)::get,
                        id ->
                                List.of(
                                        new BackupId(
                                                id.chain().equals(DATA) ? LOG : DATA, id.number())))
                .stream()
                .map(BackupId::number)
                .toList();
    }

    @Test
    void aSetCountsOnlyWithAllItsManifests() {
        assertThat(newest(List.of(3L, 4L), List.of(3L))).containsExactly(3L, 3L);
        assertThat(newest(List.of(4L, 5L), List.of(4L, 6L))).containsExactly(4L, 4L);
    }

    @Test
    void aSetStandsStillOnceOneOfItsChainsIsLeftOut() {
        List<BackupJob.Target> targets =
                Stream.of(DATA, LOG)
                        .map(
                                chain ->
                                        new BackupJob.Target(
                                                new VolumeId(1),
                                                new BackupId(chain, 3),
                                                true,
                                                Optional.empty()))
                        .toList();
        assertThatThrownBy(
                        () ->
                                Following.newestSets(
                                        targets,
                                        Map.of(DATA, List.of(3L, 4L), LOG, List.of(3L))::get,
                                        id -> List.of(new BackupId(new UUID(0, 3), 1))))
                .hasMessageContaining("no longer backed up together");
    }

    @Test
    void aStoreThatHasOnlyOlderBackupsIsNotTakenForUpToDate() {
        assertThatThrownBy(() -> newest(List.of(2L), List.of(2L)))
                .hasMessageContaining("no whole set");
    }
}
