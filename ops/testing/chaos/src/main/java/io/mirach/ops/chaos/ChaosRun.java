package io.mirach.ops.chaos;

import io.mirach.admin.pool.PoolClient;
import io.mirach.cli.CliClock;
import io.mirach.model.Layout;
import io.mirach.ops.chaos.ChaosReport.Strikes;
import io.mirach.ops.chaos.cluster.ChaosException;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.cluster.Comparison;
import io.mirach.ops.chaos.cluster.Equipment;
import io.mirach.ops.chaos.cluster.Footprint;
import io.mirach.ops.chaos.cluster.Gear;
import io.mirach.ops.chaos.cluster.HostNames;
import io.mirach.ops.chaos.cluster.LoopbackNetwork;
import io.mirach.ops.chaos.cluster.NamespaceNetwork;
import io.mirach.ops.chaos.cluster.Network;
import io.mirach.ops.chaos.cluster.ShellException;
import io.mirach.ops.chaos.fault.Fault;
import io.mirach.ops.chaos.fault.Faults;
import io.mirach.ops.chaos.history.History;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import io.mirach.ops.chaos.history.Violation;
import io.mirach.ops.chaos.workload.Filler;
import io.mirach.ops.chaos.workload.Mover;
import io.mirach.ops.chaos.workload.Workload;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * One run: a cluster, a workload on it, faults in turn, and the judgement of what was recorded,
 * after every fault and at the end. Confined to one thread, except {@link #abort}.
 */
final class ChaosRun {
    private static final Duration NO_FAULT_STEP = Duration.ofSeconds(2);

    private record Struck(String what, Duration resumption) {}

    private final ChaosSettings settings;
    private final CliClock clock;
    private final Consumer<String> progress;
    private final Random random;
    private final History history;
    private final Map<String, Strikes> strikes = new LinkedHashMap<>();
    private final Map<String, String> skipped = new LinkedHashMap<>();
    private final long startNanos;
    // What nodes set aside so far.
    private final Set<String> lost = new TreeSet<>();
    private final List<Violation> findings = new ArrayList<>();
    private Optional<String> trouble = Optional.empty();
    // The time until the disks were filled does not count.
    private long filledAfterNanos;
    private Optional<Fault> striking = Optional.empty();
    private Optional<Filler> filler = Optional.empty();
    private volatile Optional<Cluster> cluster = Optional.empty();

    /**
     * @param progress takes lines for people, in order
     */
    ChaosRun(ChaosSettings settings, CliClock clock, Consumer<String> progress) {
        this.settings = settings;
        this.clock = clock;
        this.progress = progress;
        this.random = new Random(settings.seed());
        this.startNanos = clock.nanoTime();
        this.history = new History(clock::nanoTime);
    }

    /** Runs it to its end; what lies in the folder afterwards tells how it went. */
    ChaosReport run() throws InterruptedException {
        createFolder();
        try (Cluster own = newCluster()) {
            judge(own);
        } catch (ShellException e) {
            trouble = Optional.of(e.toString());
        }
        return report();
    }

    /**
     * The same on a cluster that runs share in turn, and the caller closes. The first run starts
     * it.
     */
    ChaosReport runOn(Cluster shared) throws InterruptedException {
        judge(shared);
        return report();
    }

    private void judge(Cluster started) throws InterruptedException {
        cluster = Optional.of(started);
        try {
            findings.addAll(breakIt(started));
        } catch (PromiseBrokenException e) {
            findings.addAll(history.violations());
            findings.add(e.violation());
        } catch (ChaosException | MirachException | ShellException e) {
            trouble = Optional.of(e.toString());
            findings.addAll(history.violations());
            findings.addAll(newlyLost(started));
        } finally {
            filler.ifPresent(Filler::close);
        }
        if (!findings.isEmpty() || trouble.isPresent()) {
            started.dumpThreads();
        }
    }

    private ChaosReport report() {
        ChaosReport report =
                new ChaosReport(
                        findings,
                        trouble,
                        strikes,
                        skipped,
                        history.acknowledgedWrites(),
                        history.answeredReads(),
                        history.unknownWrites(),
                        Duration.ofNanos(elapsedNanos()));
        save(report);
        return report;
    }

    /** Ends the cluster at once; any thread. */
    void abort() {
        cluster.ifPresent(Cluster::close);
    }

    private void createFolder() {
        try {
            Files.createDirectories(settings.folder());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot use " + settings.folder(), e);
        }
    }

    private Optional<String> unsuited(Fault fault) {
        if (settings.fill().isPresent() && !fault.suitsFilledDisks()) {
            return Optional.of("it does not work with --live");
        }
        if (settings.moves() && !fault.suitsMoves()) {
            return Optional.of("it does not work with --moves");
        }
        return fault.suitsDisks(settings.disks())
                ? Workloads.unsuited(settings.workload(), fault)
                : Optional.of("it needs --disks " + (settings.disks() == 1 ? "2 or more" : "1"));
    }

    /** Not started yet; it has the gear for the faults of this run. */
    Cluster newCluster() {
        Set<Gear> gear =
                settings.faults().stream()
                        .filter(fault -> unsuited(fault).isEmpty())
                        .flatMap(fault -> fault.gear().stream())
                        .collect(Collectors.toCollection(HashSet::new));
        settings.fill().ifPresent(level -> gear.add(Gear.SMALL_DISK));
        if (gear.contains(Gear.HOST_NAMES)) {
            HostNames.useHere(settings.folder());
        }
        Optional<String> onlyLoopback = NamespaceNetwork.unavailable();
        int machines = settings.nodes() + Workloads.machines(settings.workload());
        Network network =
                onlyLoopback.isEmpty()
                        ? NamespaceNetwork.create(machines)
                        : new LoopbackNetwork(machines, onlyLoopback.get());
        return new Cluster(
                network,
                settings.nodes(),
                settings.disks(),
                settings.placementGroups(),
                Equipment.build(settings.launcher(), settings.folder(), gear),
                clock);
    }

    private List<Violation> breakIt(Cluster started) throws InterruptedException {
        if (settings.zoned()) {
            started.spreadOverZones();
        }
        List<Fault> faults = new ArrayList<>();
        for (Fault fault : settings.faults()) {
            Optional<String> why = unsuited(fault).or(() -> fault.unavailable(started));
            why.ifPresent(reason -> skipped.put(fault.name(), reason));
            if (why.isEmpty()) {
                faults.add(fault);
            }
        }
        skipped.forEach((name, why) -> tell("skipped " + name + ": " + why));
        settings.fill().ifPresent(level -> enlargeDisks(started, level.diskMib()));
        if (started.nodes().get(0).isAlive()) {
            started.awaitServing();
        } else if (settings.closed()) {
            if (settings.encrypted()) {
                started.encryptVolumes();
            }
            started.startClosed();
        } else {
            started.start();
        }
        tell("the cluster serves");
        // Small disks would have large groups give up slots, and these faults aim at a group's
        // blocks.
        if (faults.stream()
                .anyMatch(fault -> fault.gear().contains(Gear.SMALL_DISK) && !fault.suitsMoves())) {
            new PoolClient(started.admin()).setLevelling(Layout.Levelling.PAUSED);
        }
        if (settings.fill().isPresent()) {
            filler = Optional.of(new Filler(started, random.nextLong(), this::tell));
            filler.get().start(settings.fill().get().livePercent());
            filledAfterNanos = elapsedNanos();
        }
        try (Workload workload = Workloads.create(settings.workload(), started, history, random);
                Mover mover = new Mover(started)) {
            workload.start();
            if (settings.moves()) {
                mover.start();
            }
            Fault.Scene scene = new Fault.Scene(started, workload, random, clock);
            List<Violation> violations;
            do {
                violations = faults.isEmpty() ? calm(scene) : round(faults, scene);
            } while (violations.isEmpty() && !isDone(faults));
            if (violations.isEmpty()) {
                if (settings.moves()) {
                    tell(mover.conclude());
                }
                workload.confirmAll();
                String done = workload.conclude();
                if (!done.isEmpty()) {
                    tell(done);
                }
                if (filler.isPresent()) {
                    filler.get().conclude();
                }
                if (started.isClosed()) {
                    tell(
                            "one audit log of "
                                    + Comparison.awaitOneAuditLog(started).number()
                                    + " records");
                }
                violations = new ArrayList<>(started.compareReplicas());
                violations.addAll(footprints(started, workload));
                violations.addAll(history.violations());
            }
            return violations;
        }
    }

    private static void enlargeDisks(Cluster unstarted, int mebibytes) {
        Optional<String> why = unstarted.equipment().lacks(Set.of(Gear.SMALL_DISK));
        if (why.isPresent()) {
            throw new ChaosException("--live: " + why.get());
        }
        unstarted.nodes().forEach(node -> node.enlargeDisk(mebibytes));
    }

    /**
     * A replica whose disk kept all that was synced has nothing to be set aside for: whatever it
     * lost, it had acknowledged.
     */
    private List<Violation> newlyLost(Cluster running) {
        List<Violation> found = new ArrayList<>();
        for (ClusterNode node : running.nodes()) {
            for (String replica : node.lostReplicas()) {
                if (lost.add(node.name() + " " + replica)
                        && striking.filter(Fault::mayLoseReplicas).isEmpty()) {
                    found.add(
                            new Violation(
                                    node.name() + " lost what it had acknowledged: " + replica,
                                    List.of()));
                }
            }
        }
        return found;
    }

    private List<Violation> footprints(Cluster running, Workload workload) {
        List<Violation> found = new ArrayList<>();
        for (ClusterNode node : running.nodes()) {
            Footprint footprint = Footprint.of(node);
            tell(node.name() + ": " + footprint);
            found.addAll(
                    footprint.violations(
                            node,
                            filler.isPresent()
                                    ? Footprint.MAX_DESCRIPTORS_OF_VOLUMES
                                    : workload.maxDescriptors()));
        }
        return found;
    }

    /** Whether the time is over, and each fault struck as often as it should. */
    private boolean isDone(List<Fault> faults) {
        return elapsedNanos() - filledAfterNanos >= settings.time().toNanos()
                && faults.stream()
                        .allMatch(
                                fault ->
                                        strikes.containsKey(fault.name())
                                                && strikes.get(fault.name()).count()
                                                        >= settings.strikes());
    }

    private List<Violation> calm(Fault.Scene scene) throws InterruptedException {
        clock.pause(NO_FAULT_STEP);
        scene.workload().confirmAll();
        return history.violations();
    }

    /** Every fault once, in an order of its own. */
    private List<Violation> round(List<Fault> faults, Fault.Scene scene)
            throws InterruptedException {
        List<Fault> order = new ArrayList<>(faults);
        Collections.shuffle(order, random);
        for (Fault fault : order) {
            scene.workload().setCalm(false);
            scene.pause(200, 1_500);
            history.takeLongestWriteNanos();
            striking = Optional.of(fault);
            Struck struck =
                    settings.timed() && Faults.isSingle(fault)
                            ? strikeBesideGuest(fault, scene)
                            : strike(fault, scene);
            String what = struck.what();
            long readNanos = history.longestReadNanos();
            Duration pause = Duration.ofNanos(history.takeLongestWriteNanos());
            Duration wait = Duration.ofNanos(Math.max(readNanos, pause.toNanos()));
            scene.workload().setCalm(true);
            List<Violation> found = new ArrayList<>();
            if (fault.longestWait().filter(limit -> wait.compareTo(limit) >= 0).isPresent()) {
                found.add(
                        new Violation(
                                "a request waited " + wait.toMillis() + " ms: " + what, List.of()));
            }
            if (filler.isPresent()) {
                filler.get().check();
            }
            // Comparing filled disks after each fault would take most of the run.
            if (fault.touchesDisk() && filler.isEmpty()) {
                found.addAll(scene.cluster().compareReplicas());
            }
            if (found.isEmpty() && fault.mayLoseReplicas()) {
                scene.cluster().awaitWhole();
            }
            strikes.merge(
                    fault.name(), new Strikes(List.of(pause), struck.resumption()), Strikes::and);
            tell(what + ", longest write " + pause.toMillis() + " ms, " + counts());
            found.addAll(history.violations());
            found.addAll(newlyLost(scene.cluster()));
            striking = Optional.empty();
            if (!found.isEmpty() || isDone(faults)) {
                return found;
            }
        }
        return List.of();
    }

    private Struck strike(Fault fault, Fault.Scene scene) throws InterruptedException {
        String what = fault.strike(scene);
        long struckNanos = clock.nanoTime();
        scene.workload().setCalm(false);
        scene.cluster().awaitServing();
        scene.workload().confirmAll();
        return new Struck(what, Duration.ofNanos(clock.nanoTime() - struckNanos));
    }

    private Struck strikeBesideGuest(Fault fault, Fault.Scene scene) throws InterruptedException {
        try (QuietGuest guest = new QuietGuest(scene.cluster())) {
            var attached = guest.start();
            Struck struck = strike(fault, scene);
            QuietGuest.Wait wait = guest.end(attached);
            String what = struck.what() + "; " + wait;
            if (wait.longest().compareTo(QuietGuest.LONGEST_WAIT) >= 0) {
                // The run goes on, since no data is in doubt.
                findings.add(new Violation(what, List.of()));
            }
            return new Struck(what, struck.resumption());
        }
    }

    private String counts() {
        return history.acknowledgedWrites() + " writes, " + history.answeredReads() + " reads";
    }

    private long elapsedNanos() {
        return clock.nanoTime() - startNanos;
    }

    private void tell(String line) {
        progress.accept("%7.1f s  %s".formatted(elapsedNanos() / 1e9, line));
    }

    private void save(ChaosReport report) {
        Path folder = settings.folder();
        try {
            history.save(folder.resolve("history.txt"));
            StringBuilder text = new StringBuilder();
            report.trouble().ifPresent(why -> text.append(why).append('\n'));
            report.violations().forEach(each -> text.append(each).append('\n'));
            Files.writeString(folder.resolve("findings.txt"), text);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write to " + folder, e);
        }
    }
}
