package io.mirach.server.node.dir;

import io.mirach.model.DataDir;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.node.config.NodeConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/** Makes folders ready to become data dirs of a node that serves. Blocks. Thread-safe. */
public final class NewDirs {
    private final NodeConfig config;
    private final NodeIdentity identity;
    private final Disks disks;
    private final Predicate<UUID> hasFailed;

    public NewDirs(NodeConfig config, NodeIdentity identity, Predicate<UUID> hasFailed) {
        this.config = config;
        this.identity = identity;
        this.disks = identity.disks();
        this.hasFailed = hasFailed;
    }

    /** See {@link io.mirach.server.admin.NodeControl#prepareDir}. */
    public synchronized DataDir prepare(String folder) {
        Path path = pathOf(folder);
        Optional<Disk> known = disks.at(path);
        if (known.filter(Disk::isLocked).isPresent()) {
            return inUse(known.get());
        }
        disks.readClassOf(path);
        Disk disk =
                known.filter(sound -> sound.fault().isEmpty()).orElseGet(() -> disks.renew(path));
        try {
            return identity.asDataDir(prepare(disk));
        } finally {
            disks.forgetIfUnnamed(disk);
        }
    }

    private static Path pathOf(String folder) {
        if (!folder.startsWith("/") || folder.chars().anyMatch(Character::isISOControl)) {
            throw invalid("a data dir needs an absolute path without control characters");
        }
        return Path.of(folder).normalize();
    }

    /** Takes no lock, so a disk that hangs blocks only this request. */
    public void check(String folder) {
        Path path = pathOf(folder);
        if (disks.at(path).filter(Disk::isLocked).isEmpty()) {
            try {
                requireFit(path, NodeDir.idAt(path));
            } catch (IOException e) {
                throw new MirachException(
                        ErrorCode.INVALID_CONFIG, "cannot use data dir " + path + ": " + e, e);
            }
        }
    }

    private DataDir inUse(Disk disk) {
        if (disk.identity().isPresent()) {
            // It may have been exchanged a moment ago.
            Disks.awaitEach(List.of(disk), Disk::probe);
        }
        // Threads that wake up late find their files by path, and would take a new disk's.
        return disk.identity()
                .flatMap(dir -> disks.roster().find(dir.dirId()))
                .map(identity::asDataDir)
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.NOT_READY,
                                                "the data dir that was at "
                                                        + disk.path()
                                                        + " is not closed yet")
                                        .withRemedy(
                                                "repeat this; if that disk hangs, mount the new one elsewhere"));
    }

    private DirRoster.Entry prepare(Disk disk) {
        NodeIdentity.await(disk, disk.look().thenCompose(seen -> disk.run(() -> requireFit(disk))));
        UUID id = disk.id().orElseGet(Scheduler::randomId);
        DirRoster.Entry entry =
                new DirRoster.Entry(
                        id,
                        disks.roster()
                                .find(id)
                                .map(DirRoster.Entry::portOffset)
                                .orElseGet(this::freeOffset),
                        disk.path().toAbsolutePath().toString(),
                        disk.sight().device());
        if (disk.id().isEmpty()) {
            identity.give(disk, identity.membership().orElseThrow().ofDir(id));
        }
        disks.change(roster -> roster.lists(id) ? roster : roster.preparing(entry));
        Disks.awaitEach(disks.sound(), identity::update);
        try {
            disks.writeRosterToStateDir();
        } catch (IOException e) {
            throw new MirachException(ErrorCode.INTERNAL, "cannot write to the state-dir: " + e, e);
        }
        return entry;
    }

    /** On the disk's thread. */
    private void requireFit(Disk disk) throws IOException {
        Optional<UUID> id = disk.id();
        requireFit(disk.path(), id);
        if (id.isPresent()) {
            requireOwn(disk, id.get());
        }
    }

    private void requireFit(Path path, Optional<UUID> id) throws IOException {
        if (!Files.isDirectory(path)) {
            MirachException refusal = invalid("node '" + config.name() + "' has no folder " + path);
            throw path.startsWith("/dev")
                    ? refusal.withRemedy(
                            "to add a block device, run 'mirach disk add' as root on that node; 'lsblk -p' lists its devices")
                    : refusal;
        }
        Path real = path.toRealPath();
        for (Path above = real.getParent(); above != null; above = above.getParent()) {
            if (NodeDir.idAt(above).isPresent()) {
                throw invalid(path + " lies within the data dir " + above);
            }
        }
        Optional<Path> stateDir = config.security().stateDir();
        if (stateDir.isPresent() && stateDir.get().toRealPath().startsWith(real)) {
            throw invalid(path + " holds the state-dir");
        }
        if (id.isEmpty() && !NodeDir.isBlank(path)) {
            throw conflict(path + " is not empty");
        }
    }

    private void requireOwn(Disk disk, UUID id) {
        if (hasFailed.test(id)) {
            throw conflict("the data dir in " + disk.path() + " has failed")
                    .withRemedy("replace the disk; if it is sound again, restart the node");
        }
        Optional<Disk> holder = disks.holder(id).filter(Disk::isLocked);
        if (holder.isPresent()) {
            if (holder.get() == disk) {
                return;
            }
            throw conflict(disk.path() + " holds the same data dir as " + holder.get().path());
        }
        try (NodeDir dir = NodeDir.open(disk.path(), config.name())) {
            if (!dir.identity().map(DirIdentity::clusterId).equals(identity.clusterId())) {
                throw conflict(disk.path() + " belongs to another cluster");
            }
        }
    }

    private int freeOffset() {
        DirRoster roster = disks.roster();
        if (roster.dirs().size() >= NodeConfig.MAX_DATA_DIRS) {
            throw new MirachException(
                    ErrorCode.CONFLICT,
                    "a node has at most " + NodeConfig.MAX_DATA_DIRS + " data dirs");
        }
        return roster.freeOffsets()
                .limit(NodeConfig.MAX_DATA_DIRS)
                .filter(this::canListen)
                .findFirst()
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.CONFLICT,
                                        "no port is free after " + config.raftAddress()));
    }

    private boolean canListen(int offset) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(
                    new InetSocketAddress(
                            config.raftAddress().host(), config.raftAddress().port() + offset));
            return true;
        } catch (IOException | IllegalArgumentException taken) {
            return false;
        }
    }

    private static MirachException invalid(String why) {
        return refusal(ErrorCode.INVALID_ARGUMENT, why);
    }

    private static MirachException conflict(String why) {
        return refusal(ErrorCode.CONFLICT, why);
    }

    private static MirachException refusal(ErrorCode code, String why) {
        return new MirachException(code, why)
                .withRemedy("mount the disk, and name an empty folder on it");
    }
}
