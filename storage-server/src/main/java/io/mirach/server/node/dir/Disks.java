package io.mirach.server.node.dir;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.mirach.model.DataDir;
import io.mirach.protocol.Json;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.node.config.DeviceClasses;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.tls.PrivateFiles;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's folders, and which of its data dirs lies in which. Thread-safe; no call waits for a disk
 * unless it says so, and none does under the lock.
 */
public final class Disks implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Disks.class);

    /**
     * A data dir with its folder; or one of the two alone.
     *
     * @param disk where the dir is; or, if it is missing, a folder without one that stands in its
     *     place
     */
    record Place(Optional<DirRoster.Entry> entry, Optional<Disk> disk, int portOffset) {
        /** Whether it has a sound folder without a data dir. */
        boolean isVacant() {
            return disk.filter(at -> at.id().isEmpty() && at.fault().isEmpty()).isPresent();
        }

        Optional<UUID> id() {
            return isVacant() ? Optional.empty() : entry.map(DirRoster.Entry::id);
        }

        String path() {
            return disk.map(at -> at.path().toString()).orElseGet(() -> entry.orElseThrow().path());
        }
    }

    private final NodeConfig config;
    private final ScheduledExecutorService watch =
            Scheduler.timer(new DefaultThreadFactory("mirach-disks", true));
    // What each data dir has on its disk.
    private final Map<NodeDir, DirRoster> stored = Collections.synchronizedMap(new WeakHashMap<>());
    // Guarded by this. Those of the configuration come first.
    private final Map<Path, Disk> folders = new LinkedHashMap<>();
    private volatile DirRoster roster = DirRoster.EMPTY;
    private volatile DeviceClasses classes;

    Disks(NodeConfig config) {
        this.classes = config.deviceClasses();
        this.config = config;
        eachTick(() -> all().forEach(Disk::tick));
    }

    /** The thread that watches the disks, and never waits for one. */
    Executor watch() {
        return watch;
    }

    Future<?> eachTick(Runnable task) {
        Runnable guarded =
                () -> {
                    try {
                        task.run();
                    } catch (RuntimeException e) {
                        // A task that throws is not run again.
                        LOG.error("cannot look after the disks", e);
                    }
                };
        return watch.scheduleWithFixedDelay(
                guarded, Disk.TICK.toMillis(), Disk.TICK.toMillis(), TimeUnit.MILLISECONDS);
    }

    /**
     * Starts work on all disks side by side, and waits until each is done, has failed, or hangs.
     */
    static void awaitEach(List<Disk> disks, Function<Disk, CompletableFuture<?>> work) {
        Scheduler.join(
                CompletableFuture.allOf(disks.stream().map(work).toArray(CompletableFuture[]::new))
                        .exceptionally(failure -> null));
    }

    /** Opens the folders of the configuration, and those that their rosters name. Blocks. */
    void open() {
        List<Disk> found = config.dataDirs().stream().map(this::renew).toList();
        while (!found.isEmpty()) {
            awaitEach(
                    found,
                    disk ->
                            disk.open(config.name())
                                    .thenCompose(
                                            open ->
                                                    disk.use(
                                                            "Its list of disks cannot be read",
                                                            this::readRoster)));
            roster =
                    List.copyOf(stored.values()).stream()
                            .max(Comparator.comparingLong(DirRoster::version))
                            .orElse(DirRoster.EMPTY);
            DirRoster known = roster.version() > 0 ? roster : rosterInStateDir();
            List<Disk> named =
                    known.all()
                            .filter(dir -> !dir.path().isEmpty() && holder(dir.id()).isEmpty())
                            .map(dir -> Path.of(dir.path()))
                            .distinct()
                            .filter(path -> at(path).isEmpty())
                            .map(this::renew)
                            .toList();
            awaitEach(named, Disk::look);
            found =
                    known.all()
                            .flatMap(dir -> holder(dir.id()).stream())
                            .filter(named::contains)
                            .toList();
        }
    }

    /** It only says where to look: the folders of the configuration may all be gone. */
    private DirRoster rosterInStateDir() {
        Optional<Path> file = fileInStateDir().filter(Files::exists);
        try {
            return file.isEmpty() ? DirRoster.EMPTY : parse(Files.readAllBytes(file.get()));
        } catch (IOException e) {
            LOG.warn("{} cannot be read: {}", file.get(), e.toString());
            return DirRoster.EMPTY;
        }
    }

    private Optional<Path> fileInStateDir() {
        return config.security().stateDir().map(folder -> folder.resolve(DirRoster.FILE));
    }

    /** Blocks. */
    void writeRosterToStateDir() throws IOException {
        Optional<Path> file = fileInStateDir();
        if (file.isPresent()) {
            PrivateFiles.replace(file.get(), Json.mapper().writeValueAsString(roster));
        }
    }

    static DirRoster parse(byte[] bytes) throws IOException {
        DirRoster read = Json.mapper().readValue(bytes, DirRoster.class);
        return read != null && read.format() == DirRoster.FORMAT ? read : DirRoster.EMPTY;
    }

    private void readRoster(NodeDir dir) throws IOException {
        Optional<byte[]> bytes = dir.read(DirRoster.FILE);
        if (bytes.isEmpty() || dir.identity().isEmpty()) {
            return;
        }
        try {
            stored.put(dir, parse(bytes.get()));
        } catch (JsonProcessingException e) {
            LOG.warn("{} in {} is damaged, and is written again", DirRoster.FILE, dir.path());
        }
    }

    /**
     * For a node without a stored roster: by the map that it kept, or else by its configuration.
     */
    void guessRoster(List<DataDir> inKeptMap) {
        List<DirRoster.Entry> present = new ArrayList<>();
        for (Disk disk : all()) {
            disk.id()
                    .ifPresent(
                            id ->
                                    present.add(
                                            new DirRoster.Entry(id, all().indexOf(disk), "", "")));
        }
        Set<UUID> listed = inKeptMap.stream().map(DataDir::id).collect(Collectors.toSet());
        roster =
                present.stream().allMatch(dir -> listed.contains(dir.id()))
                        ? DirRoster.ofMap(inKeptMap)
                        : DirRoster.guessed(present);
    }

    public DirRoster roster() {
        return roster;
    }

    synchronized void change(UnaryOperator<DirRoster> change) {
        roster = change.apply(roster);
    }

    boolean lacksRoster(NodeDir dir) {
        return roster.version() > 0 && !roster.equals(stored.get(dir));
    }

    /** On the dir's own thread. */
    void writeRoster(NodeDir dir) throws IOException {
        if (lacksRoster(dir)) {
            DirRoster now = roster;
            dir.writeDurably(DirRoster.FILE, Json.mapper().writeValueAsBytes(now));
            stored.put(dir, now);
        }
    }

    synchronized List<Disk> all() {
        return List.copyOf(folders.values());
    }

    /** Those that are locked and sound, and have an identity. */
    List<Disk> sound() {
        return all().stream().filter(disk -> disk.identity().isPresent()).toList();
    }

    synchronized Optional<Disk> at(Path path) {
        return Optional.ofNullable(folders.get(path.toAbsolutePath().normalize()));
    }

    /** Begins anew with whatever is at a path now. The folder must not be locked. */
    synchronized Disk renew(Path path) {
        Disk disk = new Disk(at(path).map(Disk::path).orElse(path));
        folders.put(path.toAbsolutePath().normalize(), disk);
        return disk;
    }

    public String classOf(String folder) {
        return classes.of(Path.of(folder));
    }

    /** Takes a new disk's class from the configuration as it is now. Blocks; one call at a time. */
    void readClassOf(Path folder) {
        classes = classes.readAgainFor(folder);
    }

    boolean isConfigured(Disk disk) {
        return config.dataDirs().contains(disk.path());
    }

    /** Stops looking at a folder that neither the configuration nor the roster names. */
    synchronized void forgetIfUnnamed(Disk disk) {
        if (!isConfigured(disk)
                && !disk.isLocked()
                && disk.id().flatMap(roster::find).isEmpty()
                && roster.all().noneMatch(dir -> isAt(dir, disk))) {
            folders.values().remove(disk);
        }
    }

    private static boolean isAt(DirRoster.Entry dir, Disk disk) {
        return dir.path().equals(disk.path().toAbsolutePath().toString());
    }

    /** Where a data dir lies. */
    Optional<Disk> holder(UUID id) {
        return all().stream()
                .filter(disk -> disk.id().equals(Optional.of(id)))
                .max(Comparator.comparing(Disk::isLocked));
    }

    /** The data dirs in the order of the map, and the empty folders of the configuration. */
    synchronized List<Place> places() {
        List<Disk> spare = new ArrayList<>(folders.values());
        spare.removeIf(disk -> disk.id().isPresent() || !isConfigured(disk));
        Map<UUID, Disk> found = new HashMap<>();
        roster.dirs().forEach(dir -> holder(dir.id()).ifPresent(disk -> found.put(dir.id(), disk)));
        List<BiPredicate<DirRoster.Entry, Disk>> matches =
                List.of(Disks::isAt, (dir, disk) -> dir.path().isEmpty() || disk.fault().isEmpty());
        for (BiPredicate<DirRoster.Entry, Disk> match : matches) {
            for (DirRoster.Entry dir : roster.dirs()) {
                spare.stream()
                        .filter(disk -> match.test(dir, disk))
                        .findFirst()
                        .ifPresent(disk -> found.putIfAbsent(dir.id(), disk));
                spare.removeAll(found.values());
            }
        }
        List<Place> places = new ArrayList<>();
        for (DirRoster.Entry dir : roster.dirs()) {
            places.add(
                    new Place(
                            Optional.of(dir),
                            Optional.ofNullable(found.get(dir.id())),
                            dir.portOffset()));
        }
        Iterator<Integer> free = roster.freeOffsets().iterator();
        for (Disk disk : spare) {
            if (disk.fault().isEmpty()) {
                places.add(new Place(Optional.empty(), Optional.of(disk), free.next()));
            }
        }
        if (roster.version() == 0) {
            places.sort(Comparator.comparingInt(Place::portOffset));
        }
        return places;
    }

    /** Unlocks the folders; waits only for the sound ones. */
    @Override
    public void close() {
        awaitEach(all().stream().filter(disk -> disk.dir().isPresent()).toList(), Disk::release);
        watch.shutdown();
    }
}
