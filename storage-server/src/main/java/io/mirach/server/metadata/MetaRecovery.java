package io.mirach.server.metadata;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.ClusterImage;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The last recovery of the meta group.
 *
 * @param survivor the node whose replica it went on from
 * @param stockTaken whether the map has all that the placement groups hold. Until then they get no
 *     order about volumes.
 * @param checkedAtMs when an administrator last said that all is checked
 * @param findings what the map had missed, for people, by the id of a volume; until all is checked
 * @param diskKeyInDoubt until an administrator sets the disks' recovery key again, since the map
 *     may have a lost one
 */
public record MetaRecovery(
        String survivor,
        long atMs,
        boolean stockTaken,
        Optional<Long> checkedAtMs,
        Map<String, String> findings,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) Boolean diskKeyInDoubt) {
    public MetaRecovery {
        findings = ClusterImage.shared(findings);
        diskKeyInDoubt = Objects.requireNonNullElse(diskKeyInDoubt, false);
    }

    /** Until then the {@link RecoveryHold} applies, and nothing is deleted for its age. */
    public boolean awaitsCheck() {
        return checkedAtMs.isEmpty();
    }

    MetaRecovery with(Map<String, String> next) {
        return new MetaRecovery(survivor, atMs, stockTaken, checkedAtMs, next, diskKeyInDoubt);
    }

    MetaRecovery withDiskKeyKnown() {
        return new MetaRecovery(survivor, atMs, stockTaken, checkedAtMs, findings, false);
    }
}
