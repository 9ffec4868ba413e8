package io.mirach.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.VolumeView;
import io.mirach.admin.backup.ChoiceView;
import io.mirach.admin.backup.RestoreView;
import io.mirach.admin.backup.StoredChainView;
import io.mirach.admin.backup.work.Problems;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import io.mirach.cli.volume.VolumeViews;
import io.mirach.command.CommandProvider;
import io.mirach.model.IoLimits;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.ChainRecord;
import io.mirach.model.backup.ChainTerms;
import io.mirach.model.backup.Problem;
import io.mirach.model.backup.SavedVolume;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class RestoreCommandTest extends CliOnFakeServer {
    private static final VolumeView VOLUME = VolumeViews.free();
    private static final String CHAINS = "GET /v1/backup-stores/paris/chains";
    private static final String CHOICE = "GET /v1/backup-choices/paris/";
    private static final String RESTORE = "POST /v1/restores";

    @Override
    protected List<CommandProvider> commands() {
        return List.of(new BackupCommandProvider());
    }

    private static UUID chain(String name) {
        return new UUID(0, name.hashCode());
    }

    /** It is taken at the time of its number. */
    private static Backup backup(String name, long number, String... together) {
        return new Backup(
                new BackupId(chain(name), number),
                new ChainTerms(0, 1 << 30, "file-" + "0".repeat(32), false, Optional.empty()),
                number,
                new SavedVolume(
                        name,
                        1 << 20,
                        VolumeLabels.NONE,
                        IoLimits.NONE,
                        VolumeOptions.DEFAULT,
                        Optional.empty(),
                        Optional.empty()),
                Stream.of(together).map(other -> new BackupId(chain(other), number)).toList(),
                List.of(new BackupRule(60_000, 60_000, false)),
                0,
                false);
    }

    private static StoredChainView listed(Backup newest) {
        return new StoredChainView(
                newest.id().chain(), 1, Optional.of(newest), Optional.empty(), Optional.empty());
    }

    private StoredChainView stored(Backup newest) {
        server.on(CHOICE + newest.id().chain(), choiceOf(newest));
        return listed(newest);
    }

    private static RestoreView done(String volume, String source) {
        return new RestoreView(
                VOLUME.id(),
                volume,
                "default",
                "paris",
                new BackupId(chain(source), 1),
                1,
                RestoreView.State.DONE,
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    private CliRun restoreAll(RestoreView... earlier) {
        server.on("GET /v1/volumes", List.of(VOLUME)).on("GET /v1/restores", List.of(earlier));
        return run("backup", "restore", "--all", "--from", "paris", "--no-wait");
    }

    private List<String> ordered() {
        return server.received().stream()
                .map(Object::toString)
                .filter(request -> request.contains("atMs"))
                .toList();
    }

    private static RestoreView running(Optional<Problem> problem) {
        return new RestoreView(
                VOLUME.id(),
                "copy",
                "default",
                "paris",
                new BackupId(chain("a"), 1),
                1,
                RestoreView.State.RUNNING,
                Optional.empty(),
                problem,
                Optional.empty());
    }

    private String cancel(RestoreView before, RestoreView... after) {
        server.on("GET /v1/restores", List.of(before))
                .on("GET /v1/restores", List.of(after))
                .on("DELETE /v1/restores/" + VOLUME.id(), "");
        return run("backup", "cancel", "copy").out();
    }

    @Test
    void aCancelledRestoreKeepsNoVolume() {
        assertThat(
                        cancel(
                                running(Optional.empty()),
                                running(
                                        Optional.of(
                                                new Problem("CONFLICT", "it was cancelled", "")))))
                .contains("is cancelled")
                .doesNotContain("kept");
    }

    @Test
    void cancellingTooLateSaysSo() {
        assertThat(cancel(running(Optional.empty()), done("copy", "a")))
                .contains("had already finished");
    }

    @Test
    void cancellingAfterARecoverySaysThatTheVolumeIsKept() {
        assertThat(cancel(running(Optional.of(Problems.SUSPENDED_RESTORE))))
                .contains("kept and may be incomplete", "mirach volume rm copy");
    }

    @Test
    void aRestoreSaysWhatItChose() {
        server.on(
                RESTORE,
                done("copy", "a").with(choiceOf(backup("a", 1)).with("a", List.of("mind this"))));

        CliRun run = run("backup", "restore", "paris/a", "copy", "--no-wait");
        assertThat(run.out()).contains("backup 1", "chain " + chain("a") + " of a");
        assertThat(run.err()).contains("warning: a: mind this");
    }

    @Test
    void theMembersOfASetAreOfOneInstant() {
        server.on(
                        CHAINS,
                        List.of(
                                stored(backup("a", 1, "b")),
                                stored(backup("b", 2, "a")),
                                stored(backup("c", 2))))
                .on(CHOICE + chain("b") + "?until=1", choiceOf(backup("b", 1, "a")))
                .on(RESTORE, done("a", "a"));

        assertThat(restoreAll().exitCode()).isZero();
        assertThat(ordered())
                .map(request -> request.contains("\"number\":1"))
                .containsExactly(false, true, true);
    }

    @Test
    void aFileOfAGroupsMemberNeedsADate() {
        Backup member = backup("a", 1, "b");
        for (Optional<String> at : List.of(Optional.<String>empty(), Optional.of("2h"))) {
            assertThatThrownBy(() -> BackupRestoreCommand.requireInstant(member, at))
                    .hasMessageContaining("consistency group");
        }
        BackupRestoreCommand.requireInstant(member, Optional.of("2027-01-31T18:00"));
        BackupRestoreCommand.requireInstant(backup("c", 1), Optional.empty());
    }

    /** A chain whose record is of the time 10000. */
    private static StoredChainView recorded(
            String chain, String volume, String tier, boolean exists) {
        Backup plain = backup(chain, 1);
        var saved =
                new SavedVolume(
                        volume,
                        1 << 20,
                        new VolumeLabels("default", Map.of("tier", tier)),
                        IoLimits.NONE,
                        VolumeOptions.DEFAULT,
                        Optional.empty(),
                        Optional.empty());
        Backup newest =
                new Backup(plain.id(), plain.terms(), 1, saved, List.of(), plain.rules(), 0, false);
        var lineage =
                new ChainRecord.Lineage(
                        chain(chain), chain("site"), 0, List.of(), Optional.empty());
        var status =
                new ChainRecord.Status(
                        volume,
                        exists,
                        Optional.of(1L).filter(end -> !exists),
                        Optional.empty(),
                        List.of());
        return new StoredChainView(
                chain(chain),
                1,
                Optional.of(newest),
                Optional.empty(),
                Optional.of(new ChainRecord(10_000, lineage, status, 1, List.of(), List.of())));
    }

    /** Each name stands for its last chain. */
    private CliRun restoreSome(String options, String query, StoredChainView... chains) {
        Map<String, ChoiceView> choices = new HashMap<>();
        for (StoredChainView chain : chains) {
            choices.put(chain.volumeName().orElseThrow(), choiceOf(chain.newest().orElseThrow()));
        }
        choices.forEach((name, choice) -> server.on(CHOICE + name + query, choice));
        server.on(CHAINS, List.of(chains))
                .on("GET /v1/volumes", List.of())
                .on("GET /v1/restores", List.of())
                .on(RESTORE, done("a", "a"));
        return run(("backup restore --all --from paris --no-wait " + options).split(" ", -1));
    }

    private void requireOrdered(String chain) {
        assertThat(ordered()).singleElement().asString().contains(chain(chain).toString());
    }

    @Test
    void deletedVolumesAreSkippedButNotTheirNamesakes() {
        CliRun run =
                restoreSome(
                        "--skip-deleted",
                        "",
                        recorded("a1", "a", "gold", false),
                        recorded("a2", "a", "gold", true),
                        recorded("b", "b", "gold", false));

        assertThat(run.exitCode()).isZero();
        assertThat(run.err())
                .contains("b: skipped, since it was deleted")
                .doesNotContain("a: skipped");
        requireOrdered("a2");
    }

    @Test
    void aVolumeWhoseKeyCinderHasDeletedIsSkippedWhateverTheTime() {
        CliRun run =
                restoreSome(
                        "--at 1970-01-01T00:00:05",
                        "?until=5000",
                        recorded("a", "a", "gold", true),
                        recorded("b", "b.key-deleted", "gold", false));

        assertThat(run.exitCode()).isZero();
        assertThat(run.err()).contains("b.key-deleted: skipped");
        requireOrdered("a");
    }

    @Test
    void aDeletedCopyDoesNotHideItsOriginal() {
        CliRun run =
                restoreSome(
                        "--skip-deleted",
                        "",
                        recorded("original", "a", "gold", true),
                        recorded("copy", "a", "gold", false));

        assertThat(run.err()).contains("has not ended", "not restored: a");
        assertThat(ordered()).isEmpty();
    }

    @Test
    void aVolumeThatWasDeletedAfterTheTimeIsRestored() {
        restoreSome(
                "--skip-deleted --at 1970-01-01T00:00:05",
                "?until=5000",
                recorded("b", "b", "gold", false));
        requireOrdered("b");
    }

    @Test
    void aChainWithoutARecordDoesNotCountAsDeleted() {
        restoreSome("--skip-deleted", "", stored(backup("a", 1)));
        requireOrdered("a");
    }

    @Test
    void aTagSelectsByTheChainThatANameStandsFor() {
        restoreSome(
                "--tag tier=gold",
                "",
                recorded("a1", "a", "gold", false),
                recorded("a2", "a", "tin", true),
                recorded("b", "b", "gold", false));
        requireOrdered("b");
    }

    @Test
    void aSelectionOfNothingFails() {
        assertThat(restoreSome("--tag tier=glod", "", recorded("a", "a", "gold", true)).err())
                .contains("leaves out every volume");
        assertThat(run("backup", "restore", "paris/a", "--skip-deleted").exitCode()).isEqualTo(2);
    }

    @Test
    void anIncompleteSetIsNotRestored() {
        Backup backup = backup("a", 1, "b");
        server.on(CHAINS, List.of(listed(backup)))
                .on(
                        CHOICE + chain("a"),
                        new ChoiceView(
                                backup.id(),
                                1,
                                "a",
                                Optional.empty(),
                                backup.others(),
                                false,
                                List.of()));

        assertThat(restoreAll().err()).contains("one instant", "not restored: a");
        assertThat(ordered()).isEmpty();
    }

    @Test
    void aRerunSkipsOnlyWhatCameFromTheVolumesOwnChain() {
        server.on(CHAINS, List.of(stored(backup("a", 1)), stored(backup("b", 1))))
                .refuse(RESTORE, "VOLUME_EXISTS", "it exists", "");

        assertThat(restoreAll(done("a", "a"), done("b", "a")).err()).contains("not restored: b");
        assertThat(ordered()).hasSize(1);
    }

    @Test
    void aFailureHoldsUpNoOtherVolume() {
        StoredChainView bad =
                new StoredChainView(
                        chain("c"),
                        1,
                        Optional.empty(),
                        Optional.of(new Problem("BACKUP_DAMAGED", "rotten", "")),
                        Optional.empty());
        server.on(CHAINS, List.of(stored(backup("a", 1)), stored(backup("b", 1)), bad))
                .refuse(RESTORE, "VOLUME_EXISTS", "it exists", "")
                .on(RESTORE, done("b", "b"));

        CliRun all = restoreAll();
        assertThat(all.exitCode()).isNotZero();
        assertThat(all.out()).contains("as volume b");
        assertThat(all.err()).contains("not restored: chain " + bad.id() + ", a");
    }

    private static ChoiceView choiceOf(Backup backup) {
        return new ChoiceView(
                backup.id(),
                backup.takenAtMs(),
                backup.volume().name(),
                Optional.empty(),
                backup.others(),
                true,
                List.of());
    }
}
