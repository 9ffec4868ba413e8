package io.mirach.server.simulation.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.backup.AddStoreRequest;
import io.mirach.admin.backup.BackupRestoreRequest;
import io.mirach.admin.backup.BackupScheduleRequest;
import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.ErasureRequest;
import io.mirach.admin.backup.KeyCheckRequest;
import io.mirach.admin.backup.KeyView;
import io.mirach.admin.backup.PromoteRequest;
import io.mirach.admin.backup.PromotionView;
import io.mirach.admin.backup.RestoreView;
import io.mirach.admin.backup.StandbyRequest;
import io.mirach.admin.backup.StandbyView;
import io.mirach.backup.format.ChainNames;
import io.mirach.backup.store.ObjectStore;
import io.mirach.key.KeyFiles;
import io.mirach.model.Project;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.BackupId;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.TestRecords;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.ReplayOnly;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.simulation.world.World;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Fixed failovers between two sites with real leaders and workers, with the answers that users must
 * get.
 */
public final class FailoverStories {
    private static final PromoteRequest PLAIN = new PromoteRequest(false, false);
    private static final PromoteRequest NOW = new PromoteRequest(true, false);
    private static final PromoteRequest LOSSLESS = new PromoteRequest(false, true);
    private static final NamedVolume DB = new NamedVolume("db", IfMatch.ANY);

    private final Stage stage;
    private final Volumes volumes;
    private final Site east;
    private final Site west;
    private final Disk db;
    private long standby;

    /** West has a standby of east's volume. */
    private FailoverStories(World world, Path folder) {
        stage = new Stage(world, folder, new HashMap<>());
        volumes = new Volumes(stage);
        east = stage.sites.get(0);
        west = stage.sites.get(1);
        stage.hosts.forEach(WorkerHost::start);
        stage.sites.forEach(
                site ->
                        site.chains()
                                .addStore(new AddStoreRequest(Stage.STORE, "/" + Stage.STORE)));
        stage.officer.create(east);
        db = create(east, "db");
        schedule(false, "db");
        standby = follow(west, Optional.empty(), false).id();
    }

    public static void run(World world, Path folder) {
        List<Consumer<FailoverStories>> stories =
                List.of(
                        FailoverStories::anUndoneDemotionIsNotLosslessEvenBeforeTheNextBackup,
                        FailoverStories::anEndedChainIsNotLossless,
                        FailoverStories::aStandbyThatLacksAVolumeWarnsUntilItIsResumed,
                        FailoverStories::aStandbyOfAnOldChainWarnsUntilItIsResumed,
                        FailoverStories::aNewChainWithoutRecordsIsFoundByItsName,
                        FailoverStories::oneWorkerThatReachesTheStoreCatchesUpAfterAnOutage,
                        FailoverStories::aPromotionWithoutTheStoreSaysSoAndIsNoticedLater,
                        FailoverStories::onlyNowSkipsADamagedOrLostBackupOrAbsentWorkers,
                        FailoverStories::aSecondStandbyIsNotPromotedUnawares,
                        FailoverStories::aPromotionFromAnEndedChainIsASplitBrainUntilAPersonEndsIt,
                        FailoverStories::aFailbackGoesByIdentityAndNotByName,
                        FailoverStories::aRevertedSiteStillSeesASplitBrain,
                        FailoverStories::aSlowStoreIsWaitedFor,
                        FailoverStories::theNextBackupReplacesADamagedKeyObject,
                        FailoverStories::aSilentStoreCountsAsUnreachable,
                        FailoverStories::aHalfPublishedSetIsReported,
                        FailoverStories
                                ::aPromotionWithoutAKeyIsReportedAtBothSitesEvenAfterARecovery,
                        FailoverStories::aWorkersOwnKeyFileIsNoCopy,
                        FailoverStories::neitherSiteShredsTheKeyThatBothUse,
                        FailoverStories::aRestoreGoesToTheWorkerThatHasTheKey);
        for (int i = 0; i < stories.size(); i++) {
            FailoverStories sites = new FailoverStories(world, folder.resolve("story-" + i));
            stories.get(i).accept(sites);
            sites.stage.hosts.forEach(WorkerHost::stop);
            world.pause(World.SECOND);
        }
        Recoveries.aForgottenBackupIsVerifiedDaily(world, folder.resolve("frozen"));
        Recoveries.aRestoreDoesNotPassOverAForgottenFirstBackup(world, folder.resolve("first"));
        Recoveries.aRestoreDoesNotPassOverAForgottenBackup(world, folder.resolve("reverted"));
    }

    private void aWorkersOwnKeyFileIsNoCopy() {
        KeyView key = east.keys().keys().get(0);
        Consumer<KeyFiles> check =
                files ->
                        east.keys()
                                .check(
                                        key.name(),
                                        new KeyCheckRequest(
                                                HexFormat.of()
                                                        .formatHex(
                                                                files.unwrap(
                                                                        key.sample()
                                                                                .orElseThrow())),
                                                files.identityOf(key.name())));
        for (WorkerHost host : stage.hostsOf(east)) {
            assertThatThrownBy(() -> check.accept(new KeyFiles(host.keys)))
                    .hasMessageContaining("key file of backup worker " + host);
        }
        check.accept(stage.officer.checkedCopy);
    }

    private void neitherSiteShredsTheKeyThatBothUse() {
        west.standbys().promote(standby, PLAIN);
        stage.await(
                west, () -> west.reports().chains().stream().anyMatch(each -> each.backups() > 0));
        Optional<String> project = Optional.of("default");
        for (Site site : stage.sites) {
            assertThatThrownBy(
                            () ->
                                    site.keys()
                                            .orderErasure(
                                                    new ErasureRequest(
                                                            project, Optional.empty(), false)))
                    .hasMessageContaining("another cluster's backups");
            assertThat(site.backups().erasures()).isEmpty();
        }
        stage.ledger.all().forEach(backup -> backup.removed = true);
        assertThat(
                        west.keys()
                                .orderErasure(new ErasureRequest(project, Optional.empty(), true))
                                .keys())
                .hasSize(1);
    }

    private Disk create(Site site, String name) {
        site.log(
                TestRecords.createVolume(
                        name,
                        1 << 20,
                        Volume.DEFAULT_EXTENT_BYTES,
                        MetaFixtures.slots(),
                        Scheduler.wallTimeMs(),
                        false));
        Disk disk = stage.ledger.opened(site, site.idOf(name), Optional.empty());
        volumes.write(disk);
        return disk;
    }

    private ChainView chain() {
        return stage.chainOf(db).orElseThrow();
    }

    private void schedule(boolean newChain, String... names) {
        east.chains()
                .schedule(
                        new BackupScheduleRequest(
                                List.of(names), Stage.STORE, List.of(Ledger.RULE), newChain));
        stage.await(east, () -> !chain().backingUp());
    }

    private void demote() {
        east.chains().demote(DB);
        stage.await(east, () -> !chain().backingUp());
    }

    private StandbyView follow(Site site, Optional<String> prefix, boolean failBack) {
        StandbyView made =
                site.standbys()
                        .createStandby(
                                new StandbyRequest(
                                        Stage.STORE,
                                        "db",
                                        prefix,
                                        Optional.empty(),
                                        Optional.empty(),
                                        failBack));
        stage.await(
                site,
                () ->
                        site.reports().standbys().stream()
                                .allMatch(each -> each.volumes().get(0).holds().isPresent()));

        return made;
    }

    private PromotionView promote(PromoteRequest request) {
        return west.standbys().promote(standby, request);
    }

    private void assertRefused(PromoteRequest request, String why) {
        assertThatThrownBy(() -> promote(request)).hasMessageContaining(why);
    }

    private void assertPromotesCurrentData(PromoteRequest request) {
        assertThat(promote(request).caughtUp()).isTrue();
        assertThat(west.content(west.idOf("db"))).isEqualTo(db.content);
    }

    private void awaitWarning(String why) {
        stage.await(
                west,
                () ->
                        west.reports()
                                .standbys()
                                .get(0)
                                .problem()
                                .filter(problem -> problem.message().contains(why))
                                .isPresent());
    }

    private void resume() {
        west.standbys().stopStandby(standby);
        standby = follow(west, Optional.empty(), true).id();
    }

    private void connect(Site site, boolean reachesStore) {
        stage.hostsOf(site).forEach(host -> host.reachesStore = reachesStore);
    }

    private void anUndoneDemotionIsNotLosslessEvenBeforeTheNextBackup() {
        demote();
        connect(east, false);
        assertThatThrownBy(() -> east.chains().undoDemotion(DB, false))
                .hasMessageContaining("stay demoted");
        connect(east, true);
        east.chains().undoDemotion(DB, false);
        connect(east, false);
        volumes.write(db);
        assertRefused(LOSSLESS, "undone");

        connect(east, true);
        demote();
        assertPromotesCurrentData(LOSSLESS);
    }

    private void anEndedChainIsNotLossless() {
        demote();
        connect(east, false);
        east.chains().undoDemotion(DB, true);
        volumes.unschedule(db);
        connect(east, true);
        stage.world.pause(70 * World.SECOND);
        assertRefused(LOSSLESS, "ended");
        assertThat(promote(PLAIN).caughtUp()).isFalse();
    }

    private void aStandbyThatLacksAVolumeWarnsUntilItIsResumed() {
        create(east, "log");
        schedule(false, "db", "log");
        demote();
        awaitWarning("gained");
        assertRefused(PLAIN, "gained");
        resume();
        assertThat(promote(LOSSLESS).volumes()).hasSize(2);
    }

    private void aStandbyOfAnOldChainWarnsUntilItIsResumed() {
        for (int i = 0; i < 2; i++) {
            stage.officer.create(east);
            volumes.backUp(db);
            awaitWarning("new chain");
            assertRefused(PLAIN, "new chain");
            resume();
        }
        assertPromotesCurrentData(PLAIN);
    }

    private void aNewChainWithoutRecordsIsFoundByItsName() {
        schedule(true, "db");
        stage.world.pause(5 * World.SECOND);
        ObjectStore store = stage.ledger.bucket.intact();
        store.list(ChainNames.RECORDS).forEach(store::delete);
        assertRefused(PLAIN, "same name");
    }

    private void oneWorkerThatReachesTheStoreCatchesUpAfterAnOutage() {
        connect(west, false);
        volumes.backUp(db);
        stage.world.pause(200 * World.SECOND);
        stage.hostsOf(west).get(1).reachesStore = true;
        assertPromotesCurrentData(PLAIN);
    }

    private void aPromotionWithoutTheStoreSaysSoAndIsNoticedLater() {
        demote();
        connect(west, false);
        assertRefused(LOSSLESS, "unreachable");
        PromotionView done = promote(PLAIN);
        assertThat(done.caughtUp()).isFalse();
        assertThat(done.warnings()).singleElement().asString().contains("did not catch up");

        connect(west, true);
        stage.world.pause(70 * World.SECOND);
        east.chains().undoDemotion(DB, false);
        stage.await(east, () -> chain().successor().isPresent());
    }

    private void onlyNowSkipsADamagedOrLostBackupOrAbsentWorkers() {
        connect(west, false);
        BackupId newest = volumes.backUp(db).orElseThrow().id;
        String manifest = new ChainNames(newest.chain()).manifest(newest.number());
        stage.ledger.bucket.damaged.put(manifest, Bucket.Damage.UNREADABLE);
        connect(west, true);
        assertRefused(PLAIN, manifest);

        stage.ledger.all().forEach(backup -> backup.removed = true);
        stage.ledger.bucket.intact().delete(manifest);
        assertRefused(PLAIN, "has no backup");

        stage.hostsOf(west).forEach(WorkerHost::stop);
        assertRefused(PLAIN, "no backup worker");
        assertThat(promote(NOW).caughtUp()).isFalse();
    }

    private void theNextBackupReplacesADamagedKeyObject() {
        stage.ledger.bucket.damaged.put(
                new ChainNames(chain().id()).key(1), Bucket.Damage.UNREADABLE);
        volumes.write(db);
        demote();
        promote(LOSSLESS);
        assertThat(west.content(west.idOf("db"))).isEqualTo(db.content);
    }

    private void aSecondStandbyIsNotPromotedUnawares() {
        long other = follow(west, Optional.of("far-"), false).id();
        demote();
        assertThat(promote(LOSSLESS).warnings()).isEmpty();
        standby = other;
        assertRefused(PLAIN, "another standby");
    }

    private void aPromotionFromAnEndedChainIsASplitBrainUntilAPersonEndsIt() {
        schedule(true, "db");
        promote(NOW);
        stage.world.pause(5 * World.SECOND);
        volumes.backUp(db);
        assertThat(chain().successor()).isPresent();
        stage.officer.create(east);
        volumes.backUp(db);
        assertThat(chain().successor()).isPresent();

        schedule(true, "db");
        volumes.backUp(db);
        assertThat(chain().successor()).isEmpty();
    }

    private void aFailbackGoesByIdentityAndNotByName() {
        promote(PLAIN);
        stage.await(west, () -> west.reports().chains().get(0).newest().isPresent());
        east.log(new VolumeCommand.RenameVolume(db.id, "old"));
        create(east, "db");
        StandbyView back = follow(east, Optional.empty(), true);
        assertThat(back.volumes().get(0).volume()).isEqualTo("old");

        east.standbys().stopStandby(back.id());
        volumes.delete(db);
        assertThatThrownBy(() -> follow(east, Optional.empty(), true))
                .hasMessageContaining("not known to be a copy");
    }

    private void aRevertedSiteStillSeesASplitBrain() {
        promote(PLAIN);
        Disk promoted = stage.ledger.opened(west, west.idOf("db"), Optional.of(db));
        assertThat(volumes.backUp(promoted)).isPresent();
        volumes.schedule(promoted, true);
        assertThat(volumes.backUp(promoted)).isPresent();
        Site.Saved earlier = west.save();
        schedule(true, "db");
        long forgottenAtMs = volumes.backUp(promoted).orElseThrow().atMs;
        west.revertTo(earlier);
        west.recover();

        BackupRestoreRequest request =
                new BackupRestoreRequest(
                        Stage.STORE,
                        "db",
                        Optional.of(forgottenAtMs),
                        Optional.empty(),
                        Optional.of("copy"),
                        Optional.empty());
        assertThatThrownBy(() -> west.restores().restore(request))
                .hasMessageContaining("several chains have backups of 'db'");
    }

    private void aSlowStoreIsWaitedFor() {
        connect(west, false);
        volumes.backUp(db);
        connect(west, true);
        stage.hostsOf(west).forEach(host -> host.storeDelayNanos = 5 * World.SECOND);
        assertRefused(PLAIN, "still catching up");
        stage.await(
                west,
                () -> stage.tries("promote", "again", () -> assertPromotesCurrentData(PLAIN)));
    }

    private void aSilentStoreCountsAsUnreachable() {
        stage.hostsOf(west).forEach(host -> host.storeDelayNanos = 120 * World.SECOND);
        assertThat(promote(PLAIN).warnings())
                .singleElement()
                .asString()
                .contains("has not answered");
    }

    private void aHalfPublishedSetIsReported() {
        create(east, "log");
        schedule(false, "db", "log");
        resume();
        connect(west, false);
        BackupId newest = volumes.backUp(db).orElseThrow().id;
        stage.ledger.all().forEach(backup -> backup.removed = true);
        ChainNames names = new ChainNames(newest.chain());
        List.of(names.receipt(newest.number()), names.manifest(newest.number()))
                .forEach(stage.ledger.bucket.intact()::delete);
        connect(west, true);

        PromotionView done = promote(PLAIN);
        assertThat(done.caughtUp()).isFalse();
        assertThat(done.warnings()).singleElement().asString().contains("only some");
    }

    private void aPromotionWithoutAKeyIsReportedAtBothSitesEvenAfterARecovery() {
        stage.hostsOf(east).forEach(WorkerHost::stop);
        west.log(
                new ReplayOnly.SetProject(
                        "far",
                        new Project.QuotaChange(
                                Optional.empty(), Optional.empty(), Optional.empty())));
        west.log(
                new VolumeCommand.SetLabels(
                        west.idOf("db"),
                        new VolumeLabels.Change(Optional.of("far"), Map.of(), List.of())));
        assertThat(promote(PLAIN).warnings()).singleElement().asString().contains("no key");
        stage.await(west, () -> west.reports().chains().get(0).problem().isPresent());

        east.recover();
        stage.hostsOf(east).forEach(WorkerHost::start);
        stage.await(east, () -> chain().successor().isPresent());
    }

    private void aRestoreGoesToTheWorkerThatHasTheKey() {
        assertThat(
                        new KeyFiles(stage.hostsOf(west).get(0).keys)
                                .fileOf(chain().key())
                                .toFile()
                                .delete())
                .isTrue();
        // Several, since either worker may be the first to ask for one.
        for (int i = 0; i < 6; i++) {
            String name = "copy-" + i;
            long id =
                    west.restores()
                            .restore(
                                    new BackupRestoreRequest(
                                            Stage.STORE,
                                            "db",
                                            Optional.empty(),
                                            Optional.empty(),
                                            Optional.of(name),
                                            Optional.empty(),
                                            Optional.empty(),
                                            false,
                                            false))
                            .id();
            stage.world.pause(70 * World.SECOND);
            assertThat(west.reports().restore(id).state()).isEqualTo(RestoreView.State.DONE);
            assertThat(west.content(west.idOf(name))).isEqualTo(db.content);
        }
    }
}
