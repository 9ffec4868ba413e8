package io.mirach.admin;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Where a cluster stands between releases.
 *
 * @param level what is in force
 * @param newestLevel the highest that the meta leader's release can work at; during a migration,
 *     the level at which that ends
 * @param raising whether {@code mirach cluster upgrade} or a migration has begun: there is no way
 *     back
 * @param obstacles why the level cannot be raised now, or why the raise waits
 */
public record UpgradeView(int level, int newestLevel, boolean raising, List<String> obstacles) {
    private static final int OBSTACLES_NAMED = 5;

    public UpgradeView {
        obstacles = List.copyOf(obstacles);
    }

    public boolean upToDate() {
        return level >= newestLevel;
    }

    /** In one line that begins with the level. */
    public String summary() {
        if (upToDate()) {
            return Integer.toString(level);
        }
        String why = obstacles.stream().limit(OBSTACLES_NAMED).collect(Collectors.joining("; "));
        if (obstacles.size() > OBSTACLES_NAMED) {
            why += "; and " + (obstacles.size() - OBSTACLES_NAMED) + " more";
        }
        if (raising) {
            return level + ", being raised to " + newestLevel + (why.isEmpty() ? "" : ": " + why);
        }
        return level
                + (why.isEmpty()
                        ? ", ready for " + newestLevel
                        : ", not ready for " + newestLevel + ": " + why);
    }

    /** Fails with CONFLICT if a raise cannot begin. */
    public void requireReady() {
        if (!raising && !obstacles.isEmpty()) {
            throw new MirachException(ErrorCode.CONFLICT, "the cluster is at level " + summary())
                    .withRemedy("run the new release on all nodes and gateways, and repeat this");
        }
    }
}
