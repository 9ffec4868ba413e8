package io.mirach.ops.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.mirach.cli.CliClock;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.Shell;
import io.mirach.ops.chaos.fault.Fault;
import io.mirach.ops.chaos.fault.Faults;
import io.mirach.ops.clients.Command;
import io.mirach.ops.clients.LoggedErrors;
import io.mirach.ops.clients.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Each fault once, and no violation. That the same run finds what is wrong when a safeguard is
 * taken out is shown by {@code ops/testing/chaos/mutants}.
 */
class ChaosIT {
    private static final String FAULTS =
            "kill-leader,stop-leader,isolate-leader,cut-raft,take-over,migrate,share,"
                    + "client-link-down,hung-reads";
    private static final String ONE_DISK = "log-sync-error,store-read-error,flip-log";
    private static final String ALL_DISKS = "power-loss-all";
    private static final String DISKS = ONE_DISK + "," + ALL_DISKS;

    private static final int FURTHER_FAULTS = 3;
    // Only ops/testing/check-release has the nodes, or the time, for these.
    private static final String MORE_NODES = "lose-zone,lose-two,drain";
    private static final String MINUTES = "bad-sector,flip-store,pg-recover,kill-catch-up";
    // Java reads once where host names come from, and other tests share this JVM.
    private static final String NEEDS_OWN_JVM = "slow-dns";

    private final long seed =
            Long.getLong("mirach.seed", ThreadLocalRandom.current().nextLong(Integer.MAX_VALUE));

    private static final String SQLITE = "sqlite";
    private static final String FIO = "fio-verify";
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);
    private static final List<Integer> ALL_NODES = List.of(1, 2, 3);

    // Not in the checkout, whose path may be too long for the sockets in it.
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    @BeforeEach
    void printSeed() {
        System.out.println(
                "ChaosIT seed "
                        + seed
                        + "; again: -Dit.test=ChaosIT -Dmirach.seed="
                        + seed
                        + "; a failure leaves its logs in "
                        + folder);
    }

    /** Both on one closed cluster: forming it costs more than the database's faults. */
    @Test
    void registersAndADatabaseOutliveWhateverBefallsTheirLeaders() throws Exception {
        ChaosRun registers = newRun(Workloads.REGISTERS, FAULTS, true);
        try (Cluster cluster = registers.newCluster()) {
            registersAreLinearizable(registers.runOn(cluster));
            aDatabaseInAGuestOutlivesItsCrashesAndThoseOfGatewayAndLeader(cluster);
        }
    }

    private void registersAreLinearizable(ChaosReport report) {
        check(report, ALL_NODES);
        checkNotIdle(report);
        assertThat(report.strikes().keySet())
                .as("every fault struck")
                .isEqualTo(
                        Faults.parse(FAULTS).stream().map(Fault::name).collect(Collectors.toSet()));
    }

    private void aDatabaseInAGuestOutlivesItsCrashesAndThoseOfGatewayAndLeader(Cluster cluster)
            throws Exception {
        Optional<String> unavailable = Workloads.unavailable(SQLITE);
        assumeThat(unavailable).as("no sqlite3, or no way to mount").isEmpty();
        ChaosReport report = newRun(SQLITE, "kill-gateway,kill-leader", true).runOn(cluster);
        check(report, ALL_NODES);
        assertThat(report.strikes()).hasSize(2);
        // A read is the check after a crash.
        assertThat(report.answeredReads()).isGreaterThan(2);
        assertThat(report.acknowledgedWrites()).isGreaterThan(2);
    }

    /** After the recovery of all groups, so do snapshots, backups and a standby. */
    @Test
    void whatIsAcknowledgedOutlivesFailingForgettingAndDamagedDisks() throws Exception {
        List<String> further = faultsOfThisCommit();
        if (further.remove(NEEDS_OWN_JVM)) {
            strikeFromOwnJvm(NEEDS_OWN_JVM);
        }
        String faults = DISKS + ",cluster-recover," + String.join(",", further);
        ChaosReport report = newRun(Workloads.REGISTERS, faults, false).run();
        // Not the logs: on a broken disk, any step of a node may fail.
        check(report, List.of());
        checkNotIdle(report);
        assertThat(report.strikes()).hasSize(5 + further.size());
        assertThat(ONE_DISK.split(","))
                .extracting(fault -> report.strikes().get(fault).longestPause())
                .allMatch(pause -> pause.compareTo(LONGEST_PAUSE) < 0);
        // From when the nodes answer: how long three JVMs take to start depends on the other tests.
        // ops/testing/check-release limits the whole pause.
        assertThat(report.strikes().get(ALL_DISKS).longestResumption()).isLessThan(LONGEST_PAUSE);
    }

    @Test
    void fioReadsWhatItWroteWhileAllNodesAreKilled() throws Exception {
        Optional<String> unavailable = Workloads.unavailable(FIO);
        assumeThat(unavailable).as("no fio with an NBD engine").isEmpty();
        ChaosReport report = newRun(FIO, "kill-all", false).run();
        check(report, ALL_NODES);
        assertThat(report.strikes()).hasSize(1);
    }

    /** Over many commits, each fault strikes that this workload and three nodes allow. */
    private static List<String> faultsOfThisCommit() {
        String commit =
                Shell.run(TestCluster.projectDir().resolve("ops/packaging/commit").toString())
                        .strip();
        List<String> others =
                Faults.all().stream()
                        .filter(fault -> fault.suitsDisks(1))
                        .filter(fault -> Workloads.unsuited(Workloads.REGISTERS, fault).isEmpty())
                        // On a machine that other tests saturate, no node is slower than the rest.
                        .filter(fault -> fault.longestWait().isEmpty())
                        .map(Fault::name)
                        .collect(Collectors.toCollection(ArrayList::new));
        others.removeAll(
                List.of(
                        String.join(",", FAULTS, DISKS, "cluster-recover", MORE_NODES, MINUTES)
                                .split(",")));
        Collections.shuffle(others, new Random(commit.hashCode()));
        return others.subList(0, FURTHER_FAULTS);
    }

    private void strikeFromOwnJvm(String fault) {
        String report =
                Command.of(
                                TestCluster.LAUNCHER.toString(),
                                "chaos",
                                "--seed=" + seed,
                                "--seconds=0",
                                "--faults=" + fault,
                                "--untimed",
                                "--keep=" + folder.resolve(fault))
                        .run(Duration.ofMinutes(10));
        assumeThat(report).as("a fault that this machine does not allow").doesNotContain("skipped");
        assertThat(report).containsPattern(fault + " +struck 1 times");
    }

    private ChaosRun newRun(String workload, String faults, boolean closed) {
        ChaosSettings settings =
                new ChaosSettings(
                        seed,
                        Duration.ZERO,
                        1,
                        3,
                        1,
                        Cluster.DEFAULT_GROUPS,
                        false,
                        closed,
                        false,
                        false,
                        false,
                        Optional.empty(),
                        workload,
                        Faults.parse(faults),
                        TestCluster.LAUNCHER,
                        folder);
        return new ChaosRun(settings, CliClock.system(), System.out::println);
    }

    /** Also fails if one of these nodes logged an error. */
    private void check(ChaosReport report, List<Integer> nodes) {
        assertThat(report.trouble()).isEmpty();
        assertThat(report.violations()).isEmpty();
        new LoggedErrors(nodes.stream().map(n -> folder.resolve("node-" + n + ".log")).toList())
                .check();
        assumeThat(report.skipped()).as("faults that this machine does not allow").isEmpty();
    }

    /** Every register was written and read after each fault, so an idle run cannot pass. */
    private static void checkNotIdle(ChaosReport report) {
        assertThat(report.acknowledgedWrites()).isGreaterThan(50);
        assertThat(report.answeredReads()).isGreaterThan(50);
    }
}
