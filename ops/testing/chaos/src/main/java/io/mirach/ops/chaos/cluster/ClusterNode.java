package io.mirach.ops.chaos.cluster;

import io.mirach.admin.AdminClient;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A storage node as a process of its own. Confined to one thread, except {@link #destroy}. */
public final class ClusterNode {
    public static final int MAX_HEAP_MIB = 192;
    private static final int HEAP_MIB_PER_FURTHER_DIR = 96;

    /** Of its {@link SmallDisk}. Large enough for a ballast of 32 MiB. */
    private static final int SMALL_DISK_MIB = 640;

    private static final int END_LIMIT_SECONDS = 30;
    private static final Pattern QUARANTINED =
            Pattern.compile("/raft/(?:lost|replaced)-([0-9a-f-]{36}-[0-9T.]+Z)");
    // Nodes are young when they are killed, and several share a core: the quick compiler is enough.
    private static final String JAVA_OPTIONS = "-XX:TieredStopAtLevel=1 -Xms%1$dm -Xmx%1$dm";
    // 4 MiB, so that even these small groups are compared in several pieces.
    private static final String SMALL_PIECES = " -Dmirach.proof.piece-blocks=1024";

    private final int number;
    private final Path log;
    private final Path folder;
    private final Path config;
    private final List<String> command;
    private final Equipment equipment;
    private final Optional<SmallDisk> smallDisk;
    private final List<Path> dataDirs;
    // Empty unless a fault asks for them.
    private final List<PowerLossDisk> disks;
    private volatile Optional<Process> process = Optional.empty();
    private int diskMib = SMALL_DISK_MIB;
    // In place of those that make it small.
    private Optional<String> javaOptions = Optional.empty();
    // Until it is killed on purpose.
    private boolean shouldRun;
    // Guarded by this.
    private boolean destroyed;

    /**
     * @param number from 1
     * @param dirs how many data dirs it has
     * @param equipment has the folder for its data, configuration and log
     */
    ClusterNode(int number, int dirs, Network network, Equipment equipment) {
        this.number = number;
        this.folder = equipment.folder();
        this.equipment = equipment;
        this.smallDisk = equipment.smallDisk("disk-" + number);
        Path parent = smallDisk.map(SmallDisk::mountPoint).orElse(folder);
        this.dataDirs =
                IntStream.rangeClosed(1, dirs)
                        .mapToObj(
                                dir -> parent.resolve(dirs == 1 ? name() : name() + "-disk-" + dir))
                        .toList();
        this.disks =
                dataDirs.stream().flatMap(dir -> equipment.powerLossDisk(dir).stream()).toList();
        this.log = folder.resolve(name() + ".log");
        this.config = folder.resolve(name() + ".yaml");
        this.command = new ArrayList<>(network.commandPrefix(number));
        this.command.addAll(
                List.of(
                        equipment.launcher().toString(),
                        "node",
                        "start",
                        "--config",
                        config.toString()));
        try {
            Files.writeString(
                    config,
                    """
                    name: %s
                    data-dirs: %s
                    native-address: %s
                    http-address: %s
                    raft-address: %s
                    zone: chaos
                    rack: rack-%d
                    # So that blocks come to files within a run, and a node can fall behind.
                    limits: {write-buffers: %dMiB, raft-log: 16MiB, busy-poll: false}
                    """
                            .formatted(
                                    name(),
                                    dataDirs,
                                    equipment.hostNames().named(network.nativeAddress(number)),
                                    network.httpAddress(number),
                                    equipment.hostNames().named(network.raftAddress(number)),
                                    number,
                                    dirs == 1 ? 2 : 8 * dirs));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public int number() {
        return number;
    }

    public String name() {
        return "node-" + number;
    }

    public Path log() {
        return log;
    }

    /** The first one. */
    public Path dataDir() {
        return dataDirs.get(0);
    }

    /** One under each data dir, with {@link Gear#POWER_LOSS}. */
    public List<PowerLossDisk> disks() {
        return disks;
    }

    int dirCount() {
        return dataDirs.size();
    }

    int heapMib() {
        return MAX_HEAP_MIB + (dirCount() - 1) * HEAP_MIB_PER_FURTHER_DIR;
    }

    public Path stateDir() {
        return folder.resolve(name() + "-state");
    }

    /** From its next start on. A node that starts empty with one joins only a closed cluster. */
    public void addStateDir() {
        reconfigure(text -> text + "state-dir: " + stateDir() + "\n");
    }

    public void removeStateDir() {
        reconfigure(text -> text.replaceAll("state-dir: .*\n", ""));
    }

    /** Before its first start. */
    void setZone(String zone) {
        reconfigure(text -> text.replace("zone: chaos", "zone: " + zone));
    }

    /**
     * Before its first start: it has the limits and the memory that operators get. Only it does not
     * poll, since several nodes share a core.
     */
    void useDefaults(String options) {
        javaOptions = Optional.of(options);
        reconfigure(text -> text.replaceAll("(?s)# So that.*?}", "limits: {busy-poll: false}"));
    }

    /** Before its first start. Its replicas are then compared at full speed. */
    public void enlargeDisk(int mebibytes) {
        diskMib = mebibytes;
        reconfigure(text -> text.replace("limits: {", "limits: {scrub-rate: 1GiB, "));
    }

    boolean hasLargeDisk() {
        return diskMib > SMALL_DISK_MIB;
    }

    /** From its next start on, a copy of a few MiB takes seconds and several rounds. */
    public void slowDownCopies(boolean slow) {
        String usual = "limits: {";
        String slowed = usual + "backfill-rate: 3MiB, ";
        reconfigure(text -> text.replace(slowed, usual).replace(usual, slow ? slowed : usual));
    }

    void reconfigure(UnaryOperator<String> change) {
        try {
            Files.writeString(config, change.apply(Files.readString(config)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** As root on its machine; only if it has a state-dir. */
    public AdminClient adminSocket() {
        return AdminClient.ofSocket(stateDir().resolve("admin.sock"));
    }

    /** On which its data dir lies, if {@link SmallDisk} is possible. */
    public SmallDisk smallDisk() {
        return smallDisk.orElseThrow();
    }

    /** A process of Mirach's that writes to a log and does not hear Ctrl-C, which this one does. */
    static ProcessBuilder inBackground(List<String> command, Path log) {
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("MIRACH_JAVA_OPTS", JAVA_OPTIONS.formatted(MAX_HEAP_MIB));
        builder.environment().put("MIRACH_BACKGROUND", "1");
        builder.redirectInput(new File("/dev/null"));
        builder.redirectErrorStream(true);
        builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        return builder;
    }

    public void start() {
        smallDisk.filter(disk -> !disk.isMounted()).ifPresent(d -> d.mount(diskMib));
        disks.forEach(PowerLossDisk::powerOn);
        ProcessBuilder builder = inBackground(command, log);
        builder.environment()
                .putAll(equipment.environment(diskOrder(), clockFile(), lookupOrder()));
        String small = JAVA_OPTIONS.formatted(heapMib()) + (hasLargeDisk() ? "" : SMALL_PIECES);
        builder.environment()
                .put(
                        "MIRACH_JAVA_OPTS",
                        javaOptions.orElse(small) + equipment.hostNames().javaOptions());
        try {
            synchronized (this) {
                if (destroyed) {
                    throw new ChaosException("the run was ended");
                }
                process = Optional.of(builder.start());
            }
            shouldRun = true;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start " + name(), e);
        }
    }

    /** Whether it was started and not killed since. */
    boolean shouldRun() {
        return shouldRun;
    }

    public boolean isAlive() {
        return process.filter(Process::isAlive).isPresent();
    }

    /** Why it is not alive, for people. */
    public String end() {
        return process.filter(p -> !p.isAlive())
                .map(p -> name() + " ended with exit code " + p.exitValue() + "; see " + log)
                .orElse(name() + " runs");
    }

    /** What it ended with; empty while it runs. */
    public OptionalInt exitCode() {
        return isAlive() || process.isEmpty()
                ? OptionalInt.empty()
                : OptionalInt.of(process.get().exitValue());
    }

    /** kill -9; returns before it is gone. */
    public void beginKill() {
        shouldRun = false;
        process.orElseThrow().destroyForcibly();
    }

    /** kill -9; returns when it is gone. */
    public void kill() throws InterruptedException {
        beginKill();
        Process victim = process.orElseThrow();
        if (!victim.waitFor(END_LIMIT_SECONDS, TimeUnit.SECONDS)) {
            throw new IllegalStateException(name() + " does not die");
        }
    }

    /** SIGTERM: what it holds is in its files when this returns, and nothing reads them. */
    public void stop() throws InterruptedException {
        shouldRun = false;
        Process ending = process.orElseThrow();
        ending.destroy();
        if (!ending.waitFor(END_LIMIT_SECONDS, TimeUnit.SECONDS)) {
            throw new ChaosException(name() + " does not stop; see " + log);
        }
    }

    /** It may end by itself from now on, or not. */
    public void allowEnd() {
        shouldRun = false;
    }

    /** Deletes all that it has, while it does not run. The data dirs stay, which may be mounts. */
    public void emptyDataDirs() {
        dataDirs.forEach(ClusterNode::empty);
    }

    private static void empty(Path dir) {
        try (Stream<Path> tree = Files.walk(dir)) {
            for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
                if (!path.equals(dir)) {
                    Files.delete(path);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot empty " + dir, e);
        }
    }

    /**
     * Has its disk fail from now on, if {@link DiskErrors} are possible.
     *
     * @param operations see {@link DiskErrors#order}
     * @param part of its data dir: {@code raft} or {@code store}; empty for all of it
     */
    public void breakDisk(String operations, String part) {
        equipment.diskErrors().order(diskOrder(), operations, dataDir().resolve(part));
    }

    /** One sector of its disk cannot be read from now on; see {@link DiskErrors#spoil}. */
    public void spoilSector(Path file, long offset) {
        equipment.diskErrors().spoil(diskOrder(), file, offset);
    }

    public boolean hasMetBadSector() {
        return equipment.diskErrors().wasHit(diskOrder());
    }

    public void healDisk() {
        equipment.diskErrors().heal(diskOrder());
    }

    /**
     * The next sync in a part of its data dir fails, and its disk forgets what that was to write;
     * see {@link PowerLossDisk#failNextSync}.
     */
    public void failNextSync(String part) {
        disks.get(0).failNextSync(part);
    }

    public boolean hasFailedSync() {
        return disks.get(0).hasFailedSync();
    }

    /**
     * The power of its disk fails, if {@link PowerLossDisk} is possible; returns before it has. The
     * process still runs, as one does for the last moment in which it hears and says something.
     */
    public void beginPowerCut(long seed) {
        disks.forEach(disk -> disk.cut(seed));
    }

    /** Ends the process too; returns what was lost, for people. */
    public String endPowerCut() throws InterruptedException {
        kill();
        List<String> losses = new ArrayList<>();
        for (PowerLossDisk disk : disks) {
            losses.add(disk.awaitLoss());
        }
        return String.join(", ", losses);
    }

    /**
     * Has its wall clock differ by so much from the true one, if {@link WallClocks} are possible.
     */
    public void setWallClock(int offsetSeconds) {
        equipment.wallClocks().set(clockFile(), offsetSeconds);
    }

    /** How its look-ups of names go from now on; see {@link HostNames#order}. */
    public void slowDownLookups(String how) {
        equipment.hostNames().order(lookupOrder(), how);
    }

    public void healLookups() {
        equipment.hostNames().heal(lookupOrder());
    }

    private Path lookupOrder() {
        return folder.resolve(name() + ".lookups");
    }

    private Path clockFile() {
        return folder.resolve(name() + ".clock");
    }

    /**
     * What it has quarantined so far, as {@code GROUP-TIME}. A folder is deleted once its replica
     * is rebuilt, so the log is read too.
     */
    public Set<String> lostReplicas() {
        Path raft = LogSegment.raftFolder(this);
        try (Stream<Path> files = Files.isDirectory(raft) ? Files.list(raft) : Stream.empty();
                Stream<String> lines =
                        Files.exists(log)
                                ? Files.lines(log, StandardCharsets.ISO_8859_1)
                                : Stream.empty()) {
            return Stream.concat(files.map(Path::toString), lines)
                    .flatMap(text -> QUARANTINED.matcher(text).results())
                    .map(found -> found.group(1))
                    .collect(Collectors.toCollection(TreeSet::new));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public long pid() {
        return process.orElseThrow().pid();
    }

    private Path diskOrder() {
        return folder.resolve(name() + ".disk-error");
    }

    /** Waits until it ends by itself, and returns its exit code; empty if it does not. */
    public OptionalInt awaitEnd(Duration limit) throws InterruptedException {
        shouldRun = false;
        Process ending = process.orElseThrow();
        return ending.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS)
                ? OptionalInt.of(ending.exitValue())
                : OptionalInt.empty();
    }

    /** SIGSTOP: it stands still, its connections stay. */
    public void pause() {
        signal("STOP");
    }

    /** SIGCONT. */
    public void resume() {
        signal("CONT");
    }

    /** Has it write a thread dump to its log, if it lives. */
    void dumpThreads() {
        if (isAlive()) {
            signal("QUIT");
        }
    }

    private void signal(String signal) {
        Shell.run("kill", "-" + signal, Long.toString(process.orElseThrow().pid()));
    }

    /** Ends it at once, whatever it does, and for good; any thread. */
    void destroy() {
        synchronized (this) {
            destroyed = true;
        }
        process.ifPresent(Process::destroyForcibly);
        disks.forEach(PowerLossDisk::endHang);
        process.ifPresent(victim -> victim.onExit().join());
        disks.forEach(PowerLossDisk::close);
        smallDisk.ifPresent(SmallDisk::close);
    }
}
