package io.mirach.server.simulation.backup;

import io.mirach.admin.backup.ChainView;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.simulation.world.World;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Two sites with two workers each, and what the steps of a scenario share. */
final class Stage {
    static final String STORE = "shared";
    // Longer than a job waits for a silent worker and then for its next try.
    private static final long PATIENCE_NANOS = 150 * World.SECOND;

    final World world;
    final Ledger ledger;
    final List<Site> sites = List.of(new Site("east"), new Site("west"));
    final List<WorkerHost> hosts = new ArrayList<>();
    final KeyOfficer officer;

    private final Map<String, Integer> successes;
    private int lastNumber;

    Stage(World world, Path folder, Map<String, Integer> successes) {
        this.world = world;
        this.successes = successes;
        this.officer = new KeyOfficer(this, folder);
        this.ledger = new Ledger(world, officer.checkedCopy);
        for (Site site : sites) {
            site.watchers.add(ledger.promises);
            for (int i = 1; i <= 2; i++) {
                hosts.add(
                        new WorkerHost(world, ledger, site, folder.resolve(site + "-worker-" + i)));
            }
        }
    }

    int nextNumber() {
        return ++lastNumber;
    }

    Site other(Site site) {
        return sites.get(1 - sites.indexOf(site));
    }

    List<WorkerHost> hostsOf(Site site) {
        return hosts.stream().filter(host -> host.site.equals(site)).toList();
    }

    boolean isHealthy(Site site) {
        return hostsOf(site).stream()
                .allMatch(host -> host.isHealthy() && officer.hasAllVersions(host));
    }

    <T> Optional<T> anyOf(List<T> choices) {
        return choices.isEmpty() ? Optional.empty() : Optional.of(world.oneOf(choices));
    }

    Optional<ChainView> chainOf(Disk disk) {
        return disk.site.reports().chains().stream()
                .filter(chain -> chain.volumeId() == disk.id.value() && !chain.rules().isEmpty())
                .findFirst();
    }

    /** Whether Mirach accepts a step. */
    boolean tries(String kind, Object details, Runnable step) {
        return run(kind, details, () -> false, step);
    }

    /**
     * @param owed whether a refusal is a violation
     */
    boolean run(String kind, Object details, BooleanSupplier owed, Runnable step) {
        world.trace(kind + ": " + details);
        successes.putIfAbsent(kind, 0);
        try {
            step.run();
            count(kind);
            return true;
        } catch (MirachException e) {
            world.trace("  refused with " + e.code());
            world.remark("  " + e.getMessage());
            if (owed.getAsBoolean()) {
                throw new AssertionError(
                        kind + " must succeed: " + details + ": " + e.getMessage(), e);
            }
            return false;
        }
    }

    void count(String kind) {
        successes.merge(kind, 1, Integer::sum);
    }

    /** Fails with TIMEOUT, and soon if the site has a fault. */
    void await(Site site, BooleanSupplier done) {
        long begun = world.now();
        while (!done.getAsBoolean()) {
            long waited = world.now() - begun;
            if (waited > (isHealthy(site) ? PATIENCE_NANOS : 3 * World.SECOND)) {
                throw new MirachException(ErrorCode.TIMEOUT, "it does not end");
            }
            world.pause(100 * World.MS + waited / 4);
        }
    }
}
