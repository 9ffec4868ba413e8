package io.mirach.ops.chaos.fault;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** All faults, by name. */
public final class Faults {
    // They take a quorum, a gateway or all room away, or break several things in one strike.
    private static final Set<String> NOT_SINGLE =
            Set.of(
                    "kill-majority",
                    "kill-all",
                    "power-loss-all",
                    "lose-zone",
                    "lose-two",
                    "kill-catch-up",
                    "pg-recover",
                    "cluster-recover",
                    "full-disk",
                    "full-disk-all",
                    "drain",
                    "disk-drain",
                    "disks-in-turn",
                    "slow-dns",
                    "kill-gateway");

    private Faults() {}

    /** Whether it strikes one node or disk, so that no guest should wait for long. */
    public static boolean isSingle(Fault fault) {
        return !NOT_SINGLE.contains(fault.name()) && !(fault instanceof BrokenPath);
    }

    public static List<Fault> all() {
        return Stream.concat(passing().stream(), HalfWorkingNode.all().stream()).toList();
    }

    private static List<Fault> passing() {
        return List.of(
                KillNodes.leader(),
                KillNodes.majority(),
                KillNodes.all(),
                Outage.ofZone(),
                Outage.ofTwoNodes(),
                PowerLoss.ofOne(),
                PowerLoss.ofAll(),
                new StopLeader(),
                CutOffLeader.bothWays(),
                CutOffLeader.outbound(),
                CutOffLeader.inbound(),
                CutOffLeader.raftOnly(),
                BadLink.lossy(),
                BadLink.slow(),
                new SlowSync(),
                ClockJump.ofLeader(),
                ClockJump.ofMetaLeader(),
                ClockJump.ofAll(),
                DiskError.ofLogSync(),
                DiskError.ofLogWrite(),
                DiskError.ofStore(),
                DiskError.ofStoreRead(),
                ForgettingDevice.ofLog(),
                ForgettingDevice.ofStore(),
                new BadSector(),
                new BadLogSector(),
                new StalledStore(),
                new SlowNames(),
                TornLog.ofPart(),
                TornLog.ofGarbage(),
                new FlipLog(),
                new FlipStore(),
                new FallBehind(),
                new KillCatchUp(),
                new Wipe(),
                new RecoverGroup(),
                new RecoverCluster(),
                FullDisk.ofOne(),
                FullDisk.ofAll(),
                new DrainNode(),
                SingleDisk.failing(),
                SingleDisk.hanging(),
                SingleDisk.pulled(),
                SingleDisk.missing(),
                SingleDisk.damaged(),
                SingleDisk.drained(),
                SingleDisk.inTurn(),
                TakeOver.byAnother(),
                TakeOver.byMigration(),
                TakeOver.bySharing(),
                new KillGateway(),
                BrokenPath.onlyOneKilled(),
                BrokenPath.killed(),
                BrokenPath.stopped(),
                BrokenPath.cutOff(),
                BrokenPath.hungWrite(),
                BrokenPath.withdrawn());
    }

    /**
     * Reads {@code a,b,...} or {@code all}; {@code none} is no fault. INVALID_ARGUMENT names the
     * one that does not exist.
     */
    public static List<Fault> parse(String names) {
        if (names.equals("all")) {
            return all();
        }
        if (names.equals("none")) {
            return List.of();
        }
        List<Fault> chosen = new ArrayList<>();
        for (String name : names.split(",", -1)) {
            chosen.add(
                    all().stream()
                            .filter(fault -> fault.name().equals(name.strip()))
                            .findFirst()
                            .orElseThrow(
                                    () ->
                                            new MirachException(
                                                            ErrorCode.INVALID_ARGUMENT,
                                                            "there is no fault '" + name + "'")
                                                    .withRemedy(
                                                            "name some of "
                                                                    + known()
                                                                    + ", or all, or none")));
        }
        return chosen;
    }

    private static String known() {
        return all().stream().map(Fault::name).collect(Collectors.joining(", "));
    }
}
