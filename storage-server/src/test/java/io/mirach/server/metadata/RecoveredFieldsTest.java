package io.mirach.server.metadata;

import static io.mirach.server.TestRecords.grantOf;
import static io.mirach.server.metadata.FilledRecords.ID;
import static io.mirach.server.metadata.FilledRecords.NAME;
import static io.mirach.server.metadata.FilledRecords.NUMBER;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.LayerId;
import io.mirach.model.Origin;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Replica;
import io.mirach.model.Slot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.server.metadata.audit.AuditLog;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.event.EventLog;
import io.mirach.server.metadata.move.SlotMove;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every field of every record survives a recovery, unless it is listed here with its reason. */
class RecoveredFieldsTest {
    private static final PlacementGroupId GROUP = new PlacementGroupId(64);
    private static final VolumeId VOLUME = new VolumeId(NUMBER);
    private static final Replica SURVIVOR = new Replica(NAME, ID);
    private static final LayerId HEAD = new LayerId(NUMBER + 1);

    private static final String BY_BOTH =
            """
        versions rise: ClusterImage.version ReplicaSet.version Counters.nextAdmission Lifecycle.revisedIn
        volumes are reopened: Volume.state VolumeAccess.admissionVersion VolumeAccess.admitted
        clients are fenced: Attachment.state Attachment.revokedBecause VolumeAccess.hosts VolumeAccess.migration VolumeAccess.exports MetaState.hostSecrets
        snapshots may have lost writes: Snapshot.digest Snapshot.digestConfirmed Chain.base Schedule.run
        followers are checked again: Follower.claim Content.checked Content.base Member.coming
        """;
    private static final String BY_META_RECOVERY =
            """
        a generation begins: ClusterImage.metaGroupId Counters.nextVolume Counters.nextLayer Counters.nextEpoch Trust.version Backups.nextId
        it is recorded: MetaRecovery.stockTaken MetaRecovery.checkedAtMs MetaState.audit
        the groups tell the size: SizeOrder.version SizeOrder.pendingBytes SizeOrder.reconnect
        comparisons and a move of the meta group start over: Proofs.all Proofs.generation ReplicaSet.move
        codes may have been used: Security.invitations
        groups may have lost their roles: Security.sso
        revocations may be lost: Trust.grants Security.disabled
        moves are taken back: SlotMoves.poolChanges Retirement.groups Retirement.pools
        a preempt may be lost: VolumeAccess.reservations
        new chains begin: Chain.phase Chain.split Schedule.chains Index.chains Index.schedules
        followers are suspended: Follower.phase Follower.promotion Follower.problem Content.fallback
        """;
    private static final String BY_GROUP_RECOVERY =
            """
        a Raft group begins: PlacementGroup.raftGroupId PlacementGroup.state ReplicaSet.move GroupRecovery.discards
        it is unverified: PlacementGroup.proofs ScrubTimes.scrubbedAtMs ScrubTimes.orderedAtMs
        backup jobs start over: Follower.attempt Split.common
        a promotion is withdrawn: Follower.phase Follower.promotion Follower.problem
        """;

    private static MetaState filled(boolean trashed) throws ReflectiveOperationException {
        Map<String, Object> given = new HashMap<>();
        given.put("MetaState.audit", AuditLog.EMPTY);
        given.put(
                "MetaState.events",
                EventLog.EMPTY.with(new FilledRecords(Map.of()).of(EventLog.Change.class), NUMBER));
        given.put("Volume.extentBytes", Volume.DEFAULT_EXTENT_BYTES);
        given.put("Volume.slots", Collections.nCopies(Slot.COUNT, GROUP));
        given.put("Volume.head", HEAD);
        // MetaRebuildTest shows how a seal in progress is taken back.
        given.put("Volume.sealing", Optional.empty());
        given.put("Trashed.untilMs", 2 * NUMBER);
        given.put("HostOrder.host", "nqn.2026-01.org.example:host");

        given.put("AlertState.target", AlertCommandTest.webhook(NAME, ""));
        given.put("Audience.owner", Optional.of("qemu"));
        given.put("Pool.replicas", 5);
        // MoveChangesTest shows what becomes of the other phases.
        given.put("SlotMove.phase", SlotMove.Phase.DIFFERS);
        given.put("Gateway.nvmeUris", List.of("nvme://127.0.0.1:4420"));
        given.put("Chain.phase", Chain.Phase.SCHEDULED);
        given.put("Invitation.grant", Grant.ofNode("node"));
        given.put("SsoSettings.issuer", "https://id.test");
        given.put("SsoRule.role", Role.PROJECT_USER);
        given.put("Trust.grants", grants());
        given.put(
                "Security.disabled",
                Map.of("disabled", grantOf(Role.VIEWER, "vera", List.of(), List.of(), NUMBER)));
        // A volume in the trash has neither a schedule nor a follower.
        if (trashed) {
            given.put("MetaState.backups", Backups.NONE);
        } else {
            given.put("Lifecycle.trashed", Optional.empty());
        }
        return new FilledRecords(given).of(MetaState.class);
    }

    /** No single role may have all fields. */
    private static Map<String, Grant> grants() throws ReflectiveOperationException {
        Optional<?> none = Optional.empty();
        return Map.of(
                NAME,
                grant(
                        Map.of(
                                "Grant.role",
                                Role.PLATFORM,
                                "Grant.hosts",
                                List.of(),
                                "Grant.ordersOf",
                                none,
                                "Grant.backups",
                                none)),
                "worker",
                grant(
                        Map.of(
                                "Grant.role",
                                Role.GATEWAY,
                                "Grant.projects",
                                List.of(Grant.ALL_PROJECTS),
                                "Grant.ordersOf",
                                none,
                                "Grant.lifeMs",
                                none)),
                "enrolled",
                grant(
                        Map.of(
                                "Grant.role",
                                Role.GATEWAY,
                                "Grant.projects",
                                List.of(),
                                "Grant.lifeMs",
                                none,
                                "Grant.backups",
                                none)));
    }

    private static Grant grant(Map<String, Object> given) throws ReflectiveOperationException {
        return new FilledRecords(given).of(Grant.class);
    }

    private static void requireKept(MetaState before, MetaTransition after, String reasons)
            throws ReflectiveOperationException {
        after.reply().orThrow();
        assertThat(FilledRecords.changed("", before, after.next()))
                .contains("Volume.state")
                .isSubsetOf((BY_BOTH + reasons).replaceAll(".*:", "").strip().split("\\s+"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRecoveryOfTheMetaGroupKeepsAllOtherFields(boolean trashed)
            throws ReflectiveOperationException {
        MetaState before = filled(trashed);
        ClusterImage image = before.image().orElseThrow();
        MetaState rebuilt =
                new MetaRebuild(
                                MetaGeneration.next(ID, NUMBER, 0),
                                SURVIVOR,
                                image.topology(),
                                Optional.empty(),
                                AuditEvent.of(Caller.local("root", NAME), "", "", "", NUMBER),
                                Optional.empty())
                        .applyTo(before, Assertions::fail);
        HeldVolume held =
                new HeldVolume(
                        Volume.DEFAULT_EXTENT_BYTES,
                        NUMBER,
                        NUMBER,
                        HEAD,
                        Map.of(NUMBER, 0L, HEAD.value(), NUMBER),
                        Optional.of(new Origin(VOLUME, NUMBER, true, Optional.empty())),
                        Optional.empty());
        MetaCommand adoption =
                new RecoveryCommand.AdoptVolume(VOLUME, Map.of(GROUP, -1L), List.of(held));

        requireKept(before, MetaTransition.apply(rebuilt, adoption), BY_META_RECOVERY);
        assertThat(rebuilt.security().orElseThrow().allGrants())
                .isEqualTo(before.security().orElseThrow().allGrants());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRecoveryOfAPlacementGroupKeepsAllOtherFields(boolean trashed)
            throws ReflectiveOperationException {
        MetaState before = filled(trashed);
        MetaCommand recovery =
                new GroupCommand.RecoverGroup(
                        GROUP, ID, NUMBER, SURVIVOR, new UUID(4, 4), NUMBER, NUMBER, NUMBER);

        requireKept(before, MetaTransition.apply(before, recovery), BY_GROUP_RECOVERY);
    }
}
