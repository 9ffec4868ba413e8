package io.mirach.server.metadata;

import static io.mirach.server.TestRecords.grantOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Trust;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.metadata.trust.Sso;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;

/** The survivor's last order was overwritten by a later leader, so no group has heard of it. */
class MetaRebuildTest {
    private static final VolumeId DB = new VolumeId(1);
    private static final HeldVolume HELD =
            new HeldVolume(
                    4 << 20,
                    1 << 30,
                    0,
                    new LayerId(2),
                    Map.of(1L, 0L, 2L, 1L),
                    Optional.empty(),
                    Optional.empty());

    private static MetaState rebuilt(MetaState survivor, Optional<Trust> newest) {
        return rebuilt(survivor, survivor, newest);
    }

    private static MetaState rebuilt(MetaState survivor, MetaState heard, Optional<Trust> newest) {
        ClusterImage map = survivor.image().orElseThrow();
        return new MetaRebuild(
                        MetaGeneration.next(map.metaGroupId(), map.version(), 0),
                        map.metaReplicas().replicas().get(0),
                        heard.image().orElseThrow().topology(),
                        newest,
                        AuditEvent.of(Caller.local("root", "node-1"), "", "", "", 0),
                        Optional.empty())
                .applyTo(survivor, Assertions::fail);
    }

    private static Volume adopted(MetaState survivor) {
        MetaCommand stock =
                new RecoveryCommand.AdoptVolume(
                        DB, Map.of(new PlacementGroupId(1), -1L), List.of(HELD));
        MetaState next = MetaTransition.apply(rebuilt(survivor, Optional.empty()), stock).next();
        return next.image().orElseThrow().volumes().get(DB);
    }

    private static Volume after(MetaCommand overwritten) {
        return adopted(withSnapshot(overwritten));
    }

    private static MetaState withSnapshot(MetaCommand last) {
        return MetaFixtures.after(
                MetaFixtures.form(),
                MetaFixtures.create("db"),
                new VolumeCommand.VolumeOpened(DB),
                new SnapshotCommand.CreateSnapshot(DB, "old", 0, false),
                new SnapshotCommand.LayerSealed(DB, 1),
                last);
    }

    private static Snapshot snapshotIn(MetaState state) {
        return state.image().orElseThrow().volumes().get(DB).snapshot(1).orElseThrow();
    }

    @Test
    void aCreationDoesNotGetTheVolumeThatHasItsId() {
        Volume found = adopted(MetaFixtures.after(MetaFixtures.form(), MetaFixtures.create("a")));
        assertThat(found.project()).startsWith("recovered-");
    }

    @Test
    void noRevisionHoldsAgainThatTheSurvivorLastKnew() {
        MetaState knowing = MetaFixtures.after(MetaFixtures.form(), MetaFixtures.create("db"));
        String first = knowing.image().orElseThrow().volumes().get(DB).revision();

        assertThat(after(new SnapshotCommand.CreateSnapshot(DB, "new", 0, false)).revision())
                .isNotEqualTo(first);
        assertThat(adopted(MetaFixtures.after(MetaFixtures.form())).revision()).isNotEqualTo(first);
    }

    @Test
    void poolsAndTheirGroupsStay() {
        Pool fast = MetaFixtures.pool("fast", Optional.of(5L));
        BackupSite site = new BackupSite(1);
        site.log(new LayoutCommand.SetPool(Optional.empty(), fast)).orThrow();
        site.log(MetaFixtures.addGroup(fast, 3)).orThrow();
        ClusterImage map = rebuilt(site.state, Optional.empty()).image().orElseThrow();
        assertThat(
                        map.layout()
                                .orElseThrow()
                                .poolOf(map.placementGroups().get(new PlacementGroupId(4))))
                .isEqualTo(fast);
    }

    @Test
    void theGroupsOfALaterLeaderStayHoweverMuchItHasOverwritten() {
        MetaState survivor =
                MetaFixtures.after(
                        MetaFixtures.form(), MetaFixtures.create("a"), MetaFixtures.create("b"));
        Pool pool = Pool.first(Pool.DEFAULT_CLASS, Optional.of(1));
        MetaState later = MetaFixtures.after(MetaFixtures.form(), MetaFixtures.addGroup(pool, 3));

        ClusterImage map = rebuilt(survivor, later, Optional.empty()).image().orElseThrow();

        assertThat(map.placementGroups()).containsKey(new PlacementGroupId(4));
    }

    @Test
    void aVolumeWithSlotsInMissedGroupsAsksForAnotherGroup() {
        MetaState state = rebuilt(MetaFixtures.after(MetaFixtures.form()), Optional.empty());
        MetaCommand stock =
                new RecoveryCommand.AdoptVolume(
                        DB,
                        Map.of(
                                new PlacementGroupId(1),
                                1L,
                                new PlacementGroupId(2),
                                2L,
                                new PlacementGroupId(3),
                                4L),
                        List.of(HELD));

        assertThat(MetaTransition.apply(state, stock).reply().detail())
                .contains("--placement-groups");

        Pool pool = Pool.first(Pool.DEFAULT_CLASS, Optional.of(1));
        MetaState grown = MetaTransition.apply(state, MetaFixtures.addGroup(pool, 3)).next();
        assertThat(
                        MetaTransition.apply(grown, stock)
                                .next()
                                .recovery()
                                .orElseThrow()
                                .findings()
                                .get("1"))
                .contains("has lost what it had in " + new PlacementGroupId(4));
    }

    @Test
    void aRollbackIsNotCarriedOut() {
        Volume volume = after(new SnapshotCommand.RollBack(DB, 1, Optional.empty(), 0));
        assertThat(volume.head()).isEqualTo(HELD.head());
        assertThat(volume.snapshots()).extracting(Snapshot::name).containsExactly("old");
    }

    @Test
    void nothingIsCutOff() {
        assertThat(after(new VolumeCommand.ResizeVolume(DB, 1 << 20, true, false)).sizeBytes())
                .isEqualTo(HELD.sizeBytes());
    }

    @Test
    void noVolumeIsDeleted() {
        assertThat(after(new VolumeCommand.DeleteVolumeAndSnapshots(DB, 0)).exists()).isTrue();
        Volume trashed = after(new VolumeCommand.TrashVolume(DB, true, 5, 0));
        assertThat(trashed.lifecycle().trashed().orElseThrow().keepMs()).isPositive();
    }

    @Test
    void noSnapshotIsDeleted() {
        assertThat(after(new SnapshotCommand.DeleteSnapshot(DB, 1, 0)).snapshots())
                .extracting(Snapshot::state)
                .containsExactly(Snapshot.State.READY);
    }

    /** The survivor may have missed a 'pg recover', and an export need not wait for the stock. */
    @Test
    void theFirstMapHasNoDigests() {
        MetaState survivor = withSnapshot(new SnapshotCommand.ConfirmDigest(DB, 1, "stale"));
        assertThat(snapshotIn(survivor).digest()).contains("stale");

        assertThat(snapshotIn(rebuilt(survivor, Optional.empty())).digest()).isEmpty();
    }

    @Test
    void singleSignOnIsOffAndItsTokensAreRevoked() {
        MetaState secured = MetaFixtures.secured(ClusterLevel.NEWEST, true);
        Sso sso = SsoRightsTest.sso(1, SsoRightsTest.ADMINS);
        Security known = secured.security().orElseThrow().withSso(Optional.of(sso));
        Trust newest =
                known.logIn(sso.id(), "token", SsoRightsTest.ADMINS.grantTo("alice", 9), 1).trust();

        Security next = rebuilt(secured.with(known), Optional.of(newest)).security().orElseThrow();

        assertThat(next.sso()).isEmpty();
        assertThat(next.trust().grants()).isEqualTo(known.trust().grants());
    }

    @Test
    void aNewerGrantGetsNoProjectOfTheOlderMap() {
        MetaState secured = MetaFixtures.secured(4, true);
        Security known =
                secured.security()
                        .orElseThrow()
                        .grant("old", grant(Role.PROJECT_USER, "a"), false, 0)
                        .grant("key", grant(Role.GATEWAY, "a"), false, 0);
        Trust newest =
                known.trust()
                        .with("new", grant(Role.PROJECT_USER, "b"))
                        .with("key", grant(Role.GATEWAY, "a", "b"))
                        .with("enrolled", Grant.forOrdersOf("b", "hv"));
        MetaState next = rebuilt(secured.with(known), Optional.of(newest));
        assertThat(next.security().orElseThrow().trust().grants())
                .isEqualTo(known.trust().grants());
    }

    private static Grant grant(Role role, String... projects) {
        return grantOf(role, "name", List.of(projects), List.of(), 0);
    }
}
