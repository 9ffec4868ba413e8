package io.mirach.server.admin.health;

import io.mirach.admin.DiskView;
import io.mirach.admin.StatusView;
import io.mirach.admin.StatusView.Health;
import io.mirach.model.ClusterImage;
import java.util.List;

/**
 * Judges single disks: those that do not serve, and those that are being emptied. Remedies name a
 * disk by its id, since its successor may be mounted at the same path.
 */
record DiskHealth(ClusterImage image, long replaceAfterMs) {
    List<StatusView.Reason> of(List<DiskView> disks) {
        HealthReasons reasons = new HealthReasons();
        disks.forEach(disk -> judge(disk, reasons));
        return reasons.sorted();
    }

    private void judge(DiskView disk, HealthReasons reasons) {
        switch (disk.state()) {
            case FAILED ->
                    reasons.add(
                            Health.WARN, "DISK_FAILED", detail(disk, "has failed"), remedy(disk));
            case MISSING ->
                    reasons.add(
                            Health.WARN,
                            "DISK_MISSING",
                            detail(disk, "is missing"),
                            "mount it, or else " + remedy(disk));
            case STOPPED ->
                    reasons.add(
                            Health.WARN,
                            "DISK_STOPPED",
                            detail(disk, "has stopped"),
                            "give it what it lacks; it then goes on by itself");
            case SERVING, OPENING, UNUSED, UNKNOWN -> {
                if (disk.draining()) {
                    reasons.add(
                            Health.WARN,
                            disk.replicas() == 0 ? "DISK_DRAINED" : "DISK_DRAINING",
                            detail(disk, disk.replicas() == 0 ? "is drained" : "is being drained"),
                            remedy(disk));
                }
            }
        }
    }

    private String detail(DiskView disk, String what) {
        return disk.described()
                + " "
                + what
                + (disk.reason().isEmpty() ? "" : ": " + disk.reason())
                + "; "
                + replicas(disk);
    }

    private String replicas(DiskView disk) {
        if (disk.replicas() == 0) {
            return "it holds no replica";
        }
        String left = "replicas left: " + disk.replicas();
        if (disk.stuck().isPresent()) {
            return left + ", and " + disk.stuck().get();
        }
        if (disk.state() == DiskView.State.FAILED || disk.draining() || disk.leaving() > 0) {
            return left + ", moving: " + disk.leaving();
        }
        return replaceAfterMs == 0
                ? left
                : left + ", which move once it is away for " + replaceAfterMs / 1000 + " s";
    }

    private String remedy(DiskView disk) {
        String named = disk.node() + " " + disk.id().orElseThrow();
        if (disk.replicas() == 0) {
            return "take it out: mirach disk remove " + named;
        }
        return disk.stuck().isPresent()
                ? "add a node, or a disk: mirach disk add " + disk.node() + " PATH"
                : "empty it: mirach disk drain " + named;
    }
}
