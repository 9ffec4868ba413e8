package io.mirach.load;

import io.mirach.load.MetricsPage.Series;
import io.mirach.load.TimeSpent.Place;
import io.mirach.model.IoLimits;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** What an administrator can do about a volume's time, as far as the figures tell. Stateless. */
public final class Hints {
    public static final String DIR_SYNC = "mirach_dir_sync_milliseconds";
    // A limit that is used less than this does not hold a volume back.
    private static final double NEARLY = 0.9;
    // Smaller parts of the time are not worth a change.
    private static final double LARGE = 0.3;

    private Hints() {}

    /** The hints that tell nothing of nodes and other volumes. */
    public static List<String> aboutLimits(String volume, IoLimits limits, List<NodeLoad> nodes) {
        return VolumeLoad.of(nodes).stream()
                .filter(load -> load.volume().equals(volume) && isLimited(limits, load))
                .map(
                        load ->
                                "it is at its limit, so its requests wait in the gateway; see"
                                        + " 'mirach volume show "
                                        + volume
                                        + "'")
                .toList();
    }

    public static List<String> of(
            String volume, IoLimits limits, TimeSpent writes, List<NodeLoad> nodes) {
        List<VolumeLoad> loads = VolumeLoad.of(nodes);
        List<String> hints = new ArrayList<>(aboutLimits(volume, limits, nodes));
        writes.places().stream()
                .findFirst()
                .filter(place -> place.share() >= LARGE)
                .ifPresent(place -> hints.add(about(place, nodes)));
        loads.stream()
                .filter(load -> writes.shared() && !load.volume().equals(volume))
                .max(Comparator.comparingDouble(VolumeLoad::writeBytesPerSecond))
                .filter(other -> other.writeBytesPerSecond() > mine(volume, loads))
                .ifPresent(
                        other ->
                                hints.add(
                                        other.volume()
                                                + " writes more beside it: 'mirach volume set "
                                                + other.volume()
                                                + " --write-rate RATE' limits that"));
        return hints;
    }

    private static double mine(String volume, List<VolumeLoad> loads) {
        return loads.stream()
                .filter(load -> load.volume().equals(volume))
                .mapToDouble(VolumeLoad::writeBytesPerSecond)
                .sum();
    }

    private static boolean isLimited(IoLimits limits, VolumeLoad load) {
        return isNear(limits.readIops(), load.readIops())
                || isNear(limits.writeIops(), load.writeIops())
                || isNear(limits.readBytesPerSecond(), load.readBytesPerSecond())
                || isNear(limits.writeBytesPerSecond(), load.writeBytesPerSecond());
    }

    private static boolean isNear(long limit, double used) {
        return limit > 0 && used >= NEARLY * limit;
    }

    private static String about(Place place, List<NodeLoad> nodes) {
        return switch (place.stage()) {
            case "queue" ->
                    "queue: writes wait for those before them in their placement group; fewer and"
                            + " larger writes wait less";
            case "log" ->
                    "log: a second replica has to store each write. If no disk is slow, the network"
                            + " between nodes or their CPU is; syncs take "
                            + syncs(nodes);
            case "sync" ->
                    "sync: the disk takes its time to make writes durable. Look for what else uses"
                            + " it; disks with power-loss protection sync in less than 1 ms. Syncs"
                            + " take "
                            + syncs(nodes);
            case "apply" ->
                    "apply: the node's store is slow to take writes, because its CPU or its disk is"
                            + " busy";
            case "gateway" ->
                    "gateway: requests wait there for the limits of the volume, or for earlier ones";
            case "network" ->
                    "network: look at the way between gateway and nodes, and at the CPU of both:"
                            + " messages wait while it is busy";
            default ->
                    "other: a volume that writes much waits for its turn while others write little";
        };
    }

    /** {@code 3 ms on node-1 (/data/a), 40 ms on node-2 (/data/a)}. */
    private static String syncs(List<NodeLoad> nodes) {
        List<String> words = new ArrayList<>();
        for (NodeLoad node : nodes) {
            for (Map.Entry<Series, Double> each : node.page().values().entrySet()) {
                if (each.getKey().name().equals(DIR_SYNC)) {
                    words.add(
                            "%.0f ms on %s (%s)"
                                    .formatted(
                                            each.getValue(),
                                            node.node(),
                                            each.getKey().label("dir")));
                }
            }
        }
        return String.join(", ", words.stream().sorted().toList());
    }
}
