package io.mirach.server.simulation;

import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.FileStores;
import io.mirach.server.simulation.backup.BackupScenario;
import io.mirach.server.simulation.backup.FailoverStories;
import io.mirach.server.simulation.world.SimulatedFileStore;
import io.mirach.server.simulation.world.SimulatedScheduler;
import io.mirach.server.simulation.world.World;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The program behind {@code ops/testing/simulate}. It needs a JVM of its own, with the options in
 * {@code simulation.options}.
 */
public final class Simulation {
    // So many seeds give each command at least once.
    private static final int SEEDS_FOR_ALL_COMMANDS = 500;
    // A failed seed leaves its stores open.
    private static final int MOST_FAILURES = Integer.getInteger("mirach.failures", 1);

    private static final List<Scenario.Kind> KINDS =
            List.of(
                    Scenario.Kind.PLAIN,
                    Scenario.Kind.TENANTS,
                    Scenario.Kind.OLD,
                    Scenario.Kind.SHARERS);
    private static final int COLLECT_EVERY = 10;

    private Simulation() {}

    public static void main(String[] arguments) throws Exception {
        SteadyJdk.install();
        List<String> words = new ArrayList<>(List.of(arguments));
        boolean traces = words.remove("--trace");
        boolean backups = words.remove("--backups");
        boolean moves = words.remove("--moves");
        boolean survivors = words.remove("--survivors");
        boolean encrypted = words.remove("--encrypted");
        boolean reads = words.remove("--reads");
        long[] seeds =
                words.stream().allMatch(word -> word.matches("\\d{1,7}(-\\d{1,7})?"))
                        ? words.stream().flatMapToLong(Simulation::seeds).toArray()
                        : new long[0];
        if (seeds.length == 0) {
            System.err.println(
                    "usage: ops/testing/simulate [--backups|--moves|--survivors|--encrypted|--reads] [--trace] SEED|FIRST-LAST...");
            System.exit(2);
        }
        Tally tally = new Tally();
        Map<String, Integer> successes = new TreeMap<>();
        int failures = 0;
        for (int i = 0; i < seeds.length && failures < MOST_FAILURES; i++) {
            Scenario.Kind kind =
                    moves
                            ? Scenario.Kind.MOVES
                            : survivors
                                    ? Scenario.Kind.SURVIVORS
                                    : encrypted
                                            ? Scenario.Kind.ENCRYPTED
                                            : reads ? Scenario.Kind.READS : kindOf(seeds[i]);
            BiConsumer<World, Path> scenario =
                    backups
                            ? (world, folder) -> new BackupScenario(world, folder, successes).run()
                            : (world, folder) -> {
                                SimulatedCluster cluster = new SimulatedCluster(world, kind, tally);
                                new Scenario(cluster, kind).run(folder);
                                if (cluster.network.followerReads() > 0) {
                                    tally.readFromFollower();
                                }
                                if (!moves) {
                                    tally.checkSeed(world);
                                }
                            };
            if (!passes(
                    seeds[i],
                    traces,
                    tally,
                    backups && seeds[i] == 0 ? FailoverStories::run : scenario)) {
                failures++;
                System.out.println(
                        "replay: ops/testing/simulate "
                                + Stream.of(arguments)
                                        .filter(
                                                word ->
                                                        word.startsWith("--")
                                                                && !word.equals("--trace"))
                                        .map(word -> word + " ")
                                        .collect(Collectors.joining())
                                + "--trace "
                                + seeds[i]);
            }
        }
        if (backups) {
            int excused = Objects.requireNonNullElse(successes.remove(BackupScenario.EXCUSED), 0);
            System.out.println("excused: " + excused + " " + BackupScenario.EXCUSED);
            System.out.println("steps that succeeded: " + successes);
            System.exit(failures > 0 ? 1 : 0);
        }
        if (reads) {
            System.exit(failures > 0 ? 1 : 0);
        }
        if (moves || survivors) {
            System.exit(tally.reportMoves() && failures == 0 ? 0 : 1);
        }
        List<String> missed =
                Commands.SIMULATED.stream()
                        .filter(name -> !tally.commands.contains(name))
                        .sorted()
                        .toList();
        System.out.println("commands that these seeds did not give: " + missed);
        boolean enough = tally.report();
        System.exit(
                failures > 0
                                || !enough
                                || (seeds.length >= SEEDS_FOR_ALL_COMMANDS && !missed.isEmpty())
                        ? 1
                        : 0);
    }

    private static Scenario.Kind kindOf(long seed) {
        return switch ((int) (seed % 16)) {
            case 7 -> Scenario.Kind.SURVIVORS;
            case 15 -> Scenario.Kind.READS;
            case 12 -> Scenario.Kind.ENCRYPTED;
            default -> KINDS.get((int) (seed % KINDS.size()));
        };
    }

    private static LongStream seeds(String range) {
        String[] ends = range.split("-", -1);
        return LongStream.rangeClosed(
                Long.parseLong(ends[0]), Long.parseLong(ends[ends.length - 1]));
    }

    private static boolean passes(
            long seed, boolean traces, Tally tally, BiConsumer<World, Path> scenario)
            throws IOException, InterruptedException {
        long begunMs = cpuMs();
        World world = new World(seed, traces);
        SimulatedScheduler scheduler = new SimulatedScheduler(world, tally::preempted);
        tally.beginSeed();
        Scheduler.replace(scheduler);
        FileStores.replace(SimulatedFileStore::new);
        ProductLog.showIn(world, scheduler, tally);
        Path folder = Files.createTempDirectory(scratch(), "mirach-simulation");
        try {
            world.run(() -> scenario.accept(world, folder));
            System.out.printf(
                    Locale.ROOT,
                    "seed %d passed: %d virtual seconds, trace %016x (%d ms of CPU)%n",
                    seed,
                    world.now() / World.SECOND,
                    world.traceHash(),
                    cpuMs() - begunMs);
            return true;
        } catch (ExecutionException e) {
            System.out.println(
                    "VIOLATION in seed " + seed + " at " + world.now() / World.SECOND + " s");
            e.getCause().printStackTrace(System.out);
            return false;
        } finally {
            delete(folder);
            if (seed % COLLECT_EVERY == 0) {
                // Only this closes the HTTP clients of past nodes.
                System.gc();
            }
        }
    }

    private static long cpuMs() {
        return ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO).toMillis();
    }

    /** In memory if that has space, since the stores sync often. */
    private static Path scratch() {
        Path memory = Path.of("/dev/shm");
        return Files.isWritable(memory) && memory.toFile().getUsableSpace() > 2L << 30
                ? memory
                : Path.of(System.getProperty("java.io.tmpdir"));
    }

    public static void delete(Path path) throws IOException {
        for (File child : Objects.requireNonNullElse(path.toFile().listFiles(), new File[0])) {
            delete(child.toPath());
        }
        Files.deleteIfExists(path);
    }
}
