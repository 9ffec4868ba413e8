package io.mirach.server.probation;

import io.mirach.model.PlacementGroupId;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/** The findings that count at one moment. A data dir without any is sound. Immutable. */
public record Ranks(Map<UUID, List<Finding>> byDataDir) {
    public static final Ranks ALL_SOUND = new Ranks(Map.of());

    public static Ranks of(Collection<Finding> findings) {
        return new Ranks(findings.stream().collect(Collectors.groupingBy(Finding::dataDir)));
    }

    /**
     * @param group empty for the meta group
     */
    public Rank of(UUID dataDir, Optional<PlacementGroupId> group) {
        return against(dataDir).stream()
                .filter(finding -> finding.countsFor(group))
                .map(Finding::rank)
                .max(Comparator.naturalOrder())
                .orElse(Rank.SOUND);
    }

    public List<Finding> against(UUID dataDir) {
        return byDataDir.getOrDefault(dataDir, List.of());
    }

    public Optional<Finding> find(UUID dataDir, Cause cause) {
        return against(dataDir).stream().filter(finding -> finding.cause() == cause).findFirst();
    }
}
