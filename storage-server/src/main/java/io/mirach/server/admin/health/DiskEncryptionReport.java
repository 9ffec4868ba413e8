package io.mirach.server.admin.health;

import io.mirach.admin.StatusView;
import io.mirach.admin.StatusView.Health;
import io.mirach.admin.access.SecurityView;
import io.mirach.admin.disk.DiskEncryptionView;
import io.mirach.admin.disk.DiskEncryptionView.Disk;
import io.mirach.admin.disk.DiskEncryptionView.Protection;
import io.mirach.model.ClusterImage;
import io.mirach.model.StorageNode;
import io.mirach.server.cluster.observation.DiskReport;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.trust.Security;
import io.mirach.tls.RecoveryKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/** Compares what nodes say of their disks with the cluster's recovery key. Pure. */
public record DiskEncryptionReport(DiskEncryptionView view) {
    /**
     * @param heard a node's last heartbeat
     */
    public static DiskEncryptionReport of(
            MetaState state, ClusterImage image, Function<String, Optional<NodeHeartbeat>> heard) {
        Optional<String> pem = state.security().flatMap(Security::recoveryKey);
        Optional<String> key = pem.map(text -> RecoveryKey.parse(text).id());
        List<Disk> disks = new ArrayList<>();
        for (StorageNode node : image.nodes().values()) {
            Optional<NodeHeartbeat> last = heard.apply(node.name());
            node.dataDirs().forEach(dir -> disks.add(disk(node.name(), dir.id(), last, key)));
        }
        disks.sort(Comparator.comparing(Disk::node).thenComparing(Disk::path));
        boolean inDoubt =
                state.recovery()
                        .filter(last -> last.awaitsCheck() || last.diskKeyInDoubt())
                        .isPresent();
        return new DiskEncryptionReport(new DiskEncryptionView(key, pem, inDoubt, disks));
    }

    private static Disk disk(
            String node, UUID id, Optional<NodeHeartbeat> last, Optional<String> key) {
        Optional<DiskReport> report =
                last.map(NodeHeartbeat::disks).orElse(List.of()).stream()
                        .filter(disk -> disk.dataDir().equals(Optional.of(id)))
                        .findFirst();
        Optional<DiskReport.Luks> luks = report.flatMap(DiskReport::luks);
        Optional<String> opener = luks.flatMap(DiskReport.Luks::recoveryKey);
        boolean tells = report.filter(disk -> !disk.fileSystem().isEmpty()).isPresent();
        Protection protection;
        if (luks.isEmpty()) {
            protection = tells ? Protection.UNENCRYPTED : Protection.UNKNOWN;
        } else if (opener.isEmpty()) {
            protection = Protection.OWN_LUKS;
        } else {
            protection = opener.equals(key) ? Protection.ENCRYPTED : Protection.STALE;
        }
        return new Disk(node, id, report.map(DiskReport::path).orElse(""), protection, opener);
    }

    List<StatusView.Reason> reasons() {
        HealthReasons reasons = new HealthReasons();
        List<String> plain = named(Protection.UNENCRYPTED);
        List<String> stale = named(Protection.STALE);
        if (view.recoveryKey().isEmpty()) {
            if (!stale.isEmpty()) {
                reasons.add(
                        Health.WARN,
                        "RECOVERY_KEY_MISSING",
                        "the cluster has no recovery key, so it takes unencrypted disks; encrypted ones: "
                                + counted(stale),
                        "give it the directory with their key: mirach cluster encrypt DIR",
                        stale);
            }
            return reasons.sorted();
        }
        String key = view.recoveryKey().get();
        if (!plain.isEmpty()) {
            reasons.add(
                    Health.WARN,
                    "DISK_NOT_ENCRYPTED",
                    "disks that are not encrypted: " + counted(plain),
                    "replace them one by one, as docs/disk-encryption.md says",
                    plain);
        }
        if (view.inDoubt()) {
            reasons.add(
                    Health.WARN,
                    "RECOVERY_KEY_IN_DOUBT",
                    "the recovered metadata has the recovery key "
                            + key
                            + ", which may have been replaced since",
                    "give it the directory with your current key: mirach cluster encrypt DIR");
        }
        if (!stale.isEmpty()) {
            reasons.add(
                    Health.WARN,
                    "RECOVERY_KEY_STALE",
                    "disks that the recovery key " + key + " does not open: " + counted(stale),
                    view.inDoubt() ? "" : "on their nodes: mirach disk rewrap",
                    stale);
        }
        return reasons.sorted();
    }

    /** Disks that an administrator has encrypted leave the health as it is. */
    SecurityView completing(SecurityView access) {
        List<String> own = named(Protection.OWN_LUKS);
        if (view.recoveryKey().isEmpty() || own.isEmpty()) {
            return access;
        }
        List<String> warnings = new ArrayList<>(access.warnings());
        warnings.add(
                "disks with your own LUKS, which the recovery key does not open: " + counted(own));
        return new SecurityView(access.state(), warnings);
    }

    private List<String> named(Protection protection) {
        return view.disks().stream()
                .filter(disk -> disk.protection() == protection)
                .map(
                        disk ->
                                disk.path()
                                        + " on node "
                                        + disk.node()
                                        + disk.recoveryKey()
                                                .map(id -> " (key " + id + ")")
                                                .orElse(""))
                .toList();
    }

    private static String counted(List<String> disks) {
        return disks.get(0) + (disks.size() > 1 ? " and " + (disks.size() - 1) + " more" : "");
    }
}
