package io.mirach.ops.chaos.cluster;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** What the nodes of a run are made of: the program, a folder, and the {@link Gear} asked for. */
public final class Equipment {
    private static final String PRELOAD = "LD_PRELOAD";

    private final Path launcher;
    private final Path folder;
    private final DiskErrors diskErrors;
    private final PowerLossProgram powerLoss;
    private final WallClocks wallClocks;
    private final HostNames hostNames;
    private final Optional<String> noSmallDisks;

    private Equipment(
            Path launcher,
            Path folder,
            DiskErrors diskErrors,
            PowerLossProgram powerLoss,
            WallClocks wallClocks,
            HostNames hostNames,
            Optional<String> noSmallDisks) {
        this.launcher = launcher;
        this.folder = folder;
        this.diskErrors = diskErrors;
        this.powerLoss = powerLoss;
        this.wallClocks = wallClocks;
        this.hostNames = hostNames;
        this.noSmallDisks = noSmallDisks;
    }

    /**
     * Compiles and tries what is asked for, where that can be done.
     *
     * @param launcher {@code bin/mirach} of a distribution, which has the sources in {@code chaos}
     * @param folder for all that nodes leave
     */
    public static Equipment build(Path launcher, Path folder, Set<Gear> wanted) {
        return build(launcher, launcher.resolveSibling("../chaos").normalize(), folder, wanted);
    }

    static Equipment build(Path launcher, Path sources, Path folder, Set<Gear> wanted) {
        return new Equipment(
                launcher,
                folder,
                wanted.contains(Gear.DISK_ERRORS)
                        ? DiskErrors.compile(sources, folder)
                        : DiskErrors.none(),
                wanted.contains(Gear.POWER_LOSS)
                        ? PowerLossProgram.compile(sources, folder)
                        : PowerLossProgram.none(),
                wanted.contains(Gear.WALL_CLOCK)
                        ? WallClocks.compile(sources, folder)
                        : WallClocks.none(),
                wanted.contains(Gear.HOST_NAMES)
                        ? HostNames.compile(sources, folder)
                        : HostNames.none(),
                wanted.contains(Gear.SMALL_DISK)
                        ? SmallDisk.unavailable(folder)
                        : Optional.of("no fault asked for it"));
    }

    Path launcher() {
        return launcher;
    }

    public Path folder() {
        return folder;
    }

    DiskErrors diskErrors() {
        return diskErrors;
    }

    WallClocks wallClocks() {
        return wallClocks;
    }

    HostNames hostNames() {
        return hostNames;
    }

    /** Why some of it is not there; empty if all is. */
    public Optional<String> lacks(Collection<Gear> needed) {
        return needed.stream()
                .map(
                        gear ->
                                switch (gear) {
                                    case DISK_ERRORS -> diskErrors.unavailable();
                                    case HOST_NAMES -> hostNames.unavailable();
                                    case POWER_LOSS -> powerLoss.unavailable();
                                    case SMALL_DISK -> noSmallDisks;
                                    case WALL_CLOCK -> wallClocks.unavailable();
                                })
                .flatMap(Optional::stream)
                .findFirst();
    }

    /**
     * The disk on which a node's data dir lies, if it is a small one; mounted in the folder.
     *
     * @param name of the disk
     */
    Optional<SmallDisk> smallDisk(String name) {
        return noSmallDisks.isEmpty()
                ? Optional.of(SmallDisk.unmounted(folder, name))
                : Optional.empty();
    }

    /** The disk under a node's data dir, if its power can be cut. */
    Optional<PowerLossDisk> powerLossDisk(Path dataDir) {
        return powerLoss.disk(dataDir);
    }

    /**
     * For a node's process.
     *
     * @param diskOrder see {@link DiskErrors#environment}
     * @param clockFile see {@link WallClocks#environment}
     * @param lookupOrder see {@link HostNames#environment}
     */
    Map<String, String> environment(Path diskOrder, Path clockFile, Path lookupOrder) {
        Map<String, String> all = new HashMap<>();
        List<String> preloads = new ArrayList<>();
        for (Map<String, String> each :
                List.of(
                        diskErrors.environment(diskOrder),
                        wallClocks.environment(clockFile),
                        hostNames.environment(lookupOrder))) {
            all.putAll(each);
            Optional.ofNullable(each.get(PRELOAD)).ifPresent(preloads::add);
        }
        if (!preloads.isEmpty()) {
            all.put(PRELOAD, String.join(":", preloads));
        }
        return all;
    }
}
