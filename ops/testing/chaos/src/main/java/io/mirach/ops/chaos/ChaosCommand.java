package io.mirach.ops.chaos;

import static java.util.Objects.requireNonNull;

import io.mirach.cli.CliClock;
import io.mirach.command.ExitCode;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ZonedPool;
import io.mirach.ops.chaos.fault.Fault;
import io.mirach.ops.chaos.fault.Faults;
import io.mirach.ops.chaos.members.MembersCommand;
import io.mirach.ops.chaos.workload.Filler;
import io.mirach.ops.chaos.workload.registers.RegistersWorkload;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code mirach chaos}, which {@code ops/testing/chaos/run} starts with the memory that it needs.
 */
@Command(
        name = "chaos",
        hidden = true,
        subcommands = {MembersCommand.class, BackupsCommand.class},
        description = {
            "Break a cluster on purpose, and check what its clients saw.",
            "Starts storage nodes as processes of their own, runs a workload while faults strike,"
                    + " records every call, and judges the history. Partitions need root: each"
                    + " node then has a network namespace; without it they are skipped."
        },
        footer = {
            "",
            "Exit code: 0 no violation, 1 a violation or a cluster that did not come back."
        })
final class ChaosCommand implements Callable<Integer> {
    @Spec CommandSpec spec;

    @Option(
            names = "--seed",
            paramLabel = "N",
            description = "What is drawn, is drawn from this. Default: a new one.")
    Optional<Long> seed = Optional.empty();

    @ArgGroup Length length = new Length();

    /** One of the two. */
    static final class Length {
        @Option(
                names = "--seconds",
                paramLabel = "N",
                description = "Run at least so long. Default: 60.")
        int seconds = 60;

        @Option(names = "--minutes", paramLabel = "N", description = "The same, in minutes.")
        int minutes;

        Duration time() {
            return minutes == 0 ? Duration.ofSeconds(seconds) : Duration.ofMinutes(minutes);
        }

        boolean isNegative() {
            return seconds < 0 || minutes < 0;
        }
    }

    @Option(
            names = "--strikes",
            paramLabel = "N",
            defaultValue = "1",
            description = "Run until each fault struck so often. Default: ${DEFAULT-VALUE}.")
    int strikes;

    @Option(
            names = "--workload",
            paramLabel = "NAME",
            defaultValue = Workloads.REGISTERS,
            description = "What the clients do. Default: ${DEFAULT-VALUE}.")
    String workload;

    @Option(
            names = "--faults",
            paramLabel = "NAMES",
            defaultValue = "all",
            description = "Which faults strike, by commas; all, or none. Default: all.")
    String faults;

    @Option(
            names = "--nodes",
            paramLabel = "N",
            description = "Storage nodes. Default and minimum: 3, or 6 with five replicas.")
    Optional<Integer> nodes = Optional.empty();

    @Option(
            names = "--replicas",
            paramLabel = "N",
            defaultValue = "3",
            description = "3, or 5 for a pool in three zones. Default: ${DEFAULT-VALUE}.")
    int replicas;

    @Option(
            names = "--disks",
            paramLabel = "N",
            defaultValue = "1",
            description = "Data dirs of each node, 1 to 4. Default: ${DEFAULT-VALUE}.")
    int disks;

    @Option(
            names = "--placement-groups",
            paramLabel = "N",
            description =
                    "1 to 16; cluster init makes 8 on three disks. Default: twice --disks, at least 3.")
    Optional<Integer> placementGroups = Optional.empty();

    @ArgGroup(exclusive = false)
    Fill fill = new Fill();

    /** The size needs the level. */
    static final class Fill {
        @Option(
                names = "--live",
                paramLabel = "PERCENT",
                required = true,
                description =
                        "Fill so much of each disk with a volume that is overwritten meanwhile.")
        Optional<Integer> percent = Optional.empty();

        @Option(
                names = "--disk-mib",
                paramLabel = "N",
                description = "The size of those disks. Default: 5120.")
        int diskMib = 5120;
    }

    @Option(
            names = "--keep",
            paramLabel = "DIR",
            description =
                    "Keep data, logs and history here, in a new or empty folder. Without it they"
                            + " are kept only when the run fails.")
    Optional<Path> keep = Optional.empty();

    @Option(
            names = "--closed",
            description =
                    "A closed cluster: keys, TLS and audit log; LUKS under what guests mount.")
    boolean closed;

    @Option(
            names = "--encrypted",
            description =
                    "Like --closed, and all volumes are in an encrypted project. Needs Vault.")
    boolean encrypted;

    @Option(names = "--moves", description = "Volumes change between two pools all the time.")
    boolean moves;

    @Option(
            names = "--untimed",
            description =
                    "Without the quiet guest, which fails a run by waiting 3 s. For a shared machine.")
    boolean untimed;

    @Option(names = "--list", description = "List workloads and faults, and end.")
    boolean list;

    @Override
    public Integer call() throws InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        if (list) {
            Workloads.names().forEach(name -> out.println("workload " + name));
            for (Fault fault : Faults.all()) {
                out.printf("fault    %-15s %s%n", fault.name(), fault.description());
            }
            out.printf("command  %-15s %s%n", "members", MembersCommand.DESCRIPTION);
            return ExitCode.OK.number();
        }
        Optional<String> why = Workloads.unavailable(workload);
        if (why.isPresent()) {
            out.println("skipped --workload " + workload + ": " + why.get());
            return ExitCode.OK.number();
        }
        ChaosSettings settings = settings();
        out.println("seed " + settings.seed() + "; again: " + again(settings.seed()));
        out.flush();
        ChaosRun run =
                new ChaosRun(
                        settings,
                        CliClock.system(),
                        line -> {
                            out.println(line);
                            out.flush();
                        });
        Thread end = new Thread(run::abort, "chaos-end");
        Runtime.getRuntime().addShutdownHook(end);
        ChaosReport report = run.run();
        Runtime.getRuntime().removeShutdownHook(end);
        print(report, settings, out);
        return report.passed() ? ExitCode.OK.number() : ExitCode.FAILED.number();
    }

    private boolean isZoned() {
        return replicas == ZonedPool.REPLICAS;
    }

    private int nodeCount() {
        return nodes.orElse(isZoned() ? ZonedPool.MIN_NODES : 3);
    }

    private ChaosSettings settings() {
        if (isZoned() ? nodeCount() < ZonedPool.MIN_NODES : replicas != 3) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "--replicas must be 3, or 5 with 6 or more nodes");
        }
        if (length.isNegative() || strikes < 0 || nodeCount() < 3) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    "--seconds, --minutes and --strikes must be 0 or more, --nodes 3 or more");
        }
        if (disks < 1 || disks > Cluster.MAX_DIRS_PER_NODE) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    "--disks must be 1 to " + Cluster.MAX_DIRS_PER_NODE);
        }
        int groups = placementGroups.orElse(Math.max(3, 2 * disks));
        if (groups < 1 || groups > RegistersWorkload.MAX_GROUPS) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    "--placement-groups must be 1 to " + RegistersWorkload.MAX_GROUPS);
        }
        Workloads.check(workload);
        List<Fault> chosen = Faults.parse(faults);
        return new ChaosSettings(
                seed.orElseGet(() -> ThreadLocalRandom.current().nextLong(Integer.MAX_VALUE)),
                length.time(),
                strikes,
                nodeCount(),
                disks,
                groups,
                isZoned(),
                closed || encrypted,
                encrypted,
                moves,
                // These saturate the machine, and would move the guest's volume.
                !untimed && !moves && fill.percent.isEmpty(),
                fill.percent.map(this::level),
                workload,
                chosen,
                launcher(),
                folder());
    }

    private Filler.Level level(int percent) {
        if (percent < 10 || percent > 95 || fill.diskMib < 700 || fill.diskMib > 65_536) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    "--live must be 10 to 95, and --disk-mib 700 to 65536");
        }
        if (nodeCount() != 3 || disks != 1) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "--live needs three nodes with one disk each");
        }
        return new Filler.Level(fill.diskMib, percent);
    }

    static Path launcher() {
        String home = System.getProperty("mirach.home");
        if (home == null) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG, "the system property mirach.home is not set")
                    .withRemedy("start it by ops/testing/chaos/run or bin/mirach");
        }
        return Path.of(home, "bin", "mirach");
    }

    private Path folder() {
        try {
            if (keep.isEmpty()) {
                return Files.createTempDirectory("mirach-chaos");
            }
            Path folder = keep.get().toAbsolutePath();
            Files.createDirectories(folder);
            try (Stream<Path> files = Files.list(folder)) {
                if (files.findAny().isPresent()) {
                    throw new MirachException(ErrorCode.CONFLICT, folder + " is not empty")
                            .withRemedy("name a new or empty folder with --keep DIR");
                }
            }
            return folder;
        } catch (IOException e) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "cannot use a folder: " + e.getMessage(), e);
        }
    }

    private String again(long itsSeed) {
        return "ops/testing/chaos/run --seed "
                + itsSeed
                + " --seconds "
                + length.time().toSeconds()
                + " --strikes "
                + strikes
                + " --workload "
                + workload
                + " --faults "
                + faults
                + " --nodes "
                + nodeCount()
                + (isZoned() ? " --replicas " + replicas : "")
                + " --disks "
                + disks
                + placementGroups.map(groups -> " --placement-groups " + groups).orElse("")
                + fill.percent
                        .map(live -> " --live " + live + " --disk-mib " + fill.diskMib)
                        .orElse("")
                + (closed ? " --closed" : "")
                + (encrypted ? " --encrypted" : "")
                + (moves ? " --moves" : "")
                + (untimed ? " --untimed" : "");
    }

    private void print(ChaosReport report, ChaosSettings settings, PrintWriter out) {
        out.println();
        for (boolean single : List.of(true, false)) {
            List<Fault> struck =
                    settings.faults().stream()
                            .filter(
                                    fault ->
                                            Faults.isSingle(fault) == single
                                                    && report.strikes().containsKey(fault.name()))
                            .toList();
            if (!single && !struck.isEmpty()) {
                out.println("without a quorum or a gateway, or with several faults at once:");
            }
            for (Fault fault : struck) {
                ChaosReport.Strikes its = requireNonNull(report.strikes().get(fault.name()));
                out.printf(
                        "%-15s struck %d times, longest write: median %d ms, worst %d ms%n",
                        fault.name(),
                        its.count(),
                        its.medianPause().toMillis(),
                        its.longestPause().toMillis());
            }
        }
        report.skipped().forEach((name, why) -> out.printf("%-15s skipped: %s%n", name, why));
        out.printf(
                "%d acknowledged writes, %d reads, %d writes of unknown outcome, in %d s%n",
                report.acknowledgedWrites(),
                report.answeredReads(),
                report.unknownWrites(),
                report.time().toSeconds());
        report.trouble().ifPresent(why -> ("TROUBLE: " + why).lines().forEach(out::println));
        report.violations()
                .forEach(violation -> ("VIOLATION: " + violation).lines().forEach(out::println));
        if (report.passed()) {
            out.println("no violation");
        } else {
            out.println("seed " + settings.seed() + "; again: " + again(settings.seed()));
        }
        if (report.passed() && keep.isEmpty()) {
            delete(settings.folder());
        } else {
            out.println("history, findings, logs and data are in " + settings.folder());
        }
        out.flush();
    }

    static void delete(Path folder) {
        try (Stream<Path> tree = Files.walk(folder)) {
            for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete " + folder, e);
        }
    }
}
