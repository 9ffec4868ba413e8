package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.Role;
import io.mirach.server.metadata.alert.AlertState;
import io.mirach.server.metadata.audit.AuditEvents;
import io.mirach.server.metadata.audit.AuditLog;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.event.EventLog;
import io.mirach.server.metadata.key.MasterKeys;
import io.mirach.server.metadata.move.SlotMoves;
import io.mirach.server.metadata.trust.Security;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * All that the meta group replicates. Immutable.
 *
 * @param image empty until the cluster is formed
 * @param counters the ids to draw next
 * @param level beside the map, never in it
 * @param receipts by idempotency key; beside the map, too. Not copied: nobody changes it
 * @param security empty while the cluster is open to everybody
 * @param recovery empty unless the meta group was recovered
 * @param hostSecrets by the subsystem of their host order; beside the map, which clients receive
 * @param alerts by the name of their target, in that order; they hold secrets, too
 */
public record MetaState(
        Optional<ClusterImage> image,
        Counters counters,
        ClusterLevel level,
        Map<String, Receipt> receipts,
        Optional<Security> security,
        AuditLog audit,
        Optional<MetaRecovery> recovery,
        Backups backups,
        EventLog events,
        PMap<UUID, StoredHostSecrets> hostSecrets,
        PMap<String, AlertState> alerts,
        SlotMoves moves,
        MasterKeys masterKeys) {
    /**
     * Ids are drawn from here and never used again.
     *
     * @param nextEpoch of attachments
     * @param nextAdmission of the versions of admissions, and of migrations and orders
     */
    public record Counters(long nextVolume, long nextLayer, long nextEpoch, long nextAdmission) {
        static final Counters FIRST = new Counters(1, 1, 1, 1);

        Counters afterVolume() {
            return new Counters(nextVolume + 1, nextLayer + 1, nextEpoch, nextAdmission);
        }

        Counters afterLayer() {
            return new Counters(nextVolume, nextLayer + 1, nextEpoch, nextAdmission);
        }

        Counters afterEpoch() {
            return new Counters(nextVolume, nextLayer, nextEpoch + 1, nextAdmission);
        }

        Counters afterAdmission() {
            return new Counters(nextVolume, nextLayer, nextEpoch, nextAdmission + 1);
        }
    }

    public static final MetaState EMPTY =
            new MetaState(
                    Optional.empty(),
                    Counters.FIRST,
                    ClusterLevel.FIRST,
                    Map.of(),
                    Optional.empty(),
                    AuditLog.EMPTY,
                    Optional.empty(),
                    Backups.NONE,
                    EventLog.EMPTY,
                    TreePMap.empty(),
                    TreePMap.empty(),
                    SlotMoves.NONE,
                    MasterKeys.NONE);

    public MetaState {
        Objects.requireNonNull(image, "image");
        Objects.requireNonNull(counters, "counters");
        Objects.requireNonNull(level, "level");
    }

    MetaState with(MetaRecovery next) {
        return new MetaState(
                image,
                counters,
                level,
                receipts,
                security,
                audit,
                Optional.of(next),
                backups,
                events,
                hostSecrets,
                alerts,
                moves,
                masterKeys);
    }

    MetaState with(Backups next) {
        return new MetaState(
                image,
                counters,
                level,
                receipts,
                security,
                audit,
                recovery,
                next,
                events,
                hostSecrets,
                alerts,
                moves,
                masterKeys);
    }

    MetaState with(Security next) {
        return new MetaState(
                image,
                counters,
                level,
                receipts,
                Optional.of(next),
                audit,
                recovery,
                backups,
                events,
                hostSecrets,
                alerts,
                moves,
                masterKeys);
    }

    MetaState with(AuditLog next) {
        return new MetaState(
                image,
                counters,
                level,
                receipts,
                security,
                next,
                recovery,
                backups,
                events,
                hostSecrets,
                alerts,
                moves,
                masterKeys);
    }

    MetaState with(EventLog next) {
        return new MetaState(
                image,
                counters,
                level,
                receipts,
                security,
                audit,
                recovery,
                backups,
                next,
                hostSecrets,
                alerts,
                moves,
                masterKeys);
    }

    MetaState withHostSecrets(PMap<UUID, StoredHostSecrets> next) {
        return new MetaState(
                image,
                counters,
                level,
                receipts,
                security,
                audit,
                recovery,
                backups,
                events,
                next,
                alerts,
                moves,
                masterKeys);
    }

    public MetaState withAlerts(PMap<String, AlertState> next) {
        return new MetaState(
                image,
                counters,
                level,
                receipts,
                security,
                audit,
                recovery,
                backups,
                events,
                hostSecrets,
                next,
                moves,
                masterKeys);
    }

    MetaState with(SlotMoves next) {
        return new MetaState(
                image,
                counters,
                level,
                receipts,
                security,
                audit,
                recovery,
                backups,
                events,
                hostSecrets,
                alerts,
                next,
                masterKeys);
    }

    MetaState with(MasterKeys next) {
        return new MetaState(
                image,
                counters,
                level,
                receipts,
                security,
                audit,
                recovery,
                backups,
                events,
                hostSecrets,
                alerts,
                moves,
                next);
    }

    MetaState audited(List<AuditEvent> events, int kept) {
        return with(AuditEvents.append(audit, image.orElseThrow(), events, kept));
    }

    /** A node or gateway that leaves the map loses its key. */
    MetaState withoutKeyOf(Role role, String name) {
        return security.map(known -> with(known.revoke(role.kind(), name))).orElse(this);
    }

    MetaState with(ClusterImage next, Counters nextCounters) {
        return new MetaState(
                Optional.of(next),
                nextCounters,
                level,
                receipts,
                security,
                audit,
                recovery,
                backups,
                events,
                hostSecrets,
                alerts,
                moves,
                masterKeys);
    }

    MetaState with(ClusterLevel next) {
        return new MetaState(
                image,
                counters,
                next,
                receipts,
                security,
                audit,
                recovery,
                backups,
                events,
                hostSecrets,
                alerts,
                moves,
                masterKeys);
    }

    MetaState with(Map<String, Receipt> next) {
        return new MetaState(
                image,
                counters,
                level,
                next,
                security,
                audit,
                recovery,
                backups,
                events,
                hostSecrets,
                alerts,
                moves,
                masterKeys);
    }

    MetaState withoutReceipt(Receipt.Kind kind, long id) {
        Map<String, Receipt> left = new HashMap<>(receipts);
        return left.values()
                        .removeIf(each -> each.id() == id && each.kind().equals(Optional.of(kind)))
                ? with(Collections.unmodifiableMap(left))
                : this;
    }

    long version() {
        return image.map(ClusterImage::version).orElse(0L);
    }
}
