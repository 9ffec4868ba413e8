package io.mirach.ops.csi.node;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.mirach.host.HostIdentity;
import io.mirach.host.NvmeHost;
import io.mirach.ops.csi.rpc.Access;
import io.mirach.ops.csi.rpc.Connection;
import io.mirach.ops.csi.rpc.Patience;
import io.mirach.ops.csi.rpc.Rpc;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects a volume's disk and mounts it once for the whole node, and undoes that. */
record Staging(NvmeHost nvme, HostIdentity host, MountedOrders mounted, Patience patience) {
    private static final Logger LOG = LoggerFactory.getLogger(Staging.class);

    /** The disk, if the kernel has it from that order. */
    Optional<Disk> disk(Staged staged) {
        return nvme.subsystems(staged.namespace()).contains(staged.subsystem())
                ? nvme.disk(staged.namespace()).map(Disk::new)
                : Optional.empty();
    }

    /** Whether it is mounted, from a disk that is still there. */
    boolean isWhole(Staged staged) throws IOException {
        return staged.mount()
                .flatMap(mount -> disk(staged).filter(disk -> disk.isSourceOf(mount)))
                .isPresent();
    }

    void stage(Path folder, String volume, Connection order, Access access)
            throws IOException, InterruptedException {
        Staged staged = new Staged(folder, volume, order.namespace(), order.subsystem());
        if (isWhole(staged)) {
            finish(staged, order, access);
            return;
        }
        nvme.load();
        removeOlder(staged, order);
        try {
            // It may be left from a call for the other access type.
            Files.deleteIfExists(staged.point());
            Mount.makePoint(staged.point(), access.block());
            GuestDisks.mark(staged.subsystem());
            Disk disk = connect(staged, order);
            // While it is open, Linux gives its name to no other disk, even if this one is fenced.
            try (FileChannel held = FileChannel.open(disk.file())) {
                if (!disk(staged).equals(Optional.of(disk))) {
                    throw gone(volume);
                }
                if (access.block()) {
                    Mount.bind(disk.file(), staged.point());
                } else {
                    disk.mount(
                            staged.point(),
                            access,
                            order.namespace(),
                            order.used() || mounted.has(order.subsystem()));
                }
            }
            LOG.info("Staged volume {} as {}", volume, disk.file());
            finish(staged, order, access);
        } catch (IOException | RuntimeException e) {
            // After most errors the kubelet does not unstage.
            undo(staged);
            throw e;
        }
    }

    private void finish(Staged staged, Connection order, Access access)
            throws IOException, InterruptedException {
        Mount mount = staged.mount().orElseThrow();
        if (!fits(mount, access)) {
            throw Rpc.failure(
                    Status.ALREADY_EXISTS,
                    "volume " + staged.volume() + " is staged with another capability");
        }
        if (!access.block() && !order.used()) {
            mounted.add(order.subsystem(), other -> isSurelyWithdrawn(order, other));
        }
        // A clone may be larger than its source, and a volume may have grown while nobody had it.
        disk(staged).orElseThrow(() -> gone(staged.volume())).grow(mount);
    }

    private boolean isSurelyWithdrawn(Connection current, String subsystem) {
        try {
            return nvme.controllers(subsystem).isEmpty() && isWithdrawn(current, subsystem);
        } catch (StatusRuntimeException cannotTell) {
            return false;
        }
    }

    /** Asks the gateway of the current order. */
    private boolean isWithdrawn(Connection current, String subsystem) {
        return OrderCheck.isWithdrawn(
                new InetSocketAddress(current.gateway().ip(), current.gateway().port()),
                host,
                subsystem);
    }

    private void undo(Staged staged) throws InterruptedException {
        try {
            unstage(staged);
        } catch (IOException | RuntimeException e) {
            LOG.warn("Volume {} stays half staged: {}", staged.volume(), e.toString());
        }
    }

    static boolean fits(Mount staged, Access access) {
        return access.block()
                ? staged.isDevice()
                : !staged.isDevice()
                        && staged.isReadOnly() == access.readsOnly()
                        && List.of("", staged.type()).contains(access.fileSystem());
    }

    static StatusRuntimeException gone(String volume) {
        return Rpc.failure(
                Status.FAILED_PRECONDITION,
                "the disk of volume " + volume + " is gone: it was taken from this node");
    }

    /** What is left from before this node was fenced. Linux would show no new disk beside it. */
    private void removeOlder(Staged staged, Connection order)
            throws IOException, InterruptedException {
        Set<Staged> older = new HashSet<>(Staged.in(staged.folder(), staged.volume()));
        older.remove(staged);
        for (Mount mount : Mount.all()) {
            Staged.at(mount.point())
                    .filter(each -> each.namespace().equals(staged.namespace()))
                    .ifPresent(older::add);
        }
        Set<String> subsystems = new HashSet<>(nvme.subsystems(staged.namespace()));
        if (subsystems.contains(staged.subsystem())
                && staged.mount().isEmpty()
                && older.stream().anyMatch(each -> each.subsystem().equals(staged.subsystem()))) {
            throw Rpc.failure(
                    Status.FAILED_PRECONDITION,
                    "volume " + staged.volume() + " is staged at another path");
        }
        older.forEach(each -> subsystems.add(each.subsystem()));
        subsystems.remove(staged.subsystem());
        // It may be this call that is the older one.
        if (!subsystems.isEmpty() && isWithdrawn(order, order.subsystem())) {
            throw Rpc.failure(
                    Status.FAILED_PRECONDITION,
                    "this publication of volume " + staged.volume() + " was withdrawn");
        }
        // First, since an unmount would wait for ever to write.
        for (String subsystem : subsystems) {
            LOG.warn("Dropping {}, an older disk of volume {}", subsystem, staged.volume());
            nvme.disconnect(subsystem);
            GuestDisks.unmark(subsystem);
        }
        for (Staged each : older) {
            for (Mount user : each.users()) {
                // A dead file system stays: else its pod could restart on the node's folder below.
                if (user.isDevice()) {
                    Mount.detach(user.point());
                }
            }
            Mount.remove(each.readOnlyPoint());
            Mount.detach(each.point());
            Files.deleteIfExists(each.point());
        }
        // FencedDisks or the kernel may have begun that, and not be through.
        patience.until(
                () ->
                        Optional.of(subsystems)
                                .filter(
                                        old ->
                                                nvme.subsystems(staged.namespace()).stream()
                                                        .noneMatch(old::contains)));
    }

    private Disk connect(Staged staged, Connection order) throws InterruptedException {
        nvme.connect(host, order.subsystem(), order.gateway());
        return patience.until(() -> disk(staged))
                .orElseThrow(
                        () ->
                                Rpc.failure(
                                        Status.UNAVAILABLE,
                                        "the kernel shows no disk for volume "
                                                + staged.volume()
                                                + "; see dmesg"));
    }

    private List<Disk> loops(Staged staged) throws IOException {
        Optional<Disk> disk = disk(staged);
        return disk.isPresent() ? disk.get().loops() : List.of();
    }

    /** The mounts by which pods have it. */
    List<Mount> publications(Staged staged) throws IOException {
        List<Disk> loops = loops(staged);
        return Stream.concat(
                        staged.users().stream(),
                        Mount.all().stream()
                                .filter(
                                        mount ->
                                                loops.stream()
                                                        .anyMatch(loop -> loop.isSourceOf(mount))))
                .toList();
    }

    void unstage(Staged staged) throws IOException, InterruptedException {
        List<Mount> users = publications(staged);
        if (!users.isEmpty()) {
            throw Rpc.failure(
                    Status.FAILED_PRECONDITION,
                    "volume " + staged.volume() + " is still published at " + users.get(0).point());
        }
        for (Disk loop : loops(staged)) {
            loop.detachLoop();
        }
        Mount.remove(staged.readOnlyPoint());
        Mount.unmount(staged.point());
        if (disk(staged).isPresent()) {
            requireUnused(staged);
            // Other containers' open files are out of sight.
            if (nvme.controllers(staged.subsystem()).stream().anyMatch(NvmeHost.Controller::live)) {
                nvme.flush(staged.namespace());
            }
        }
        nvme.disconnect(staged.subsystem());
        GuestDisks.unmark(staged.subsystem());
        Files.deleteIfExists(staged.point());
        LOG.info("Unstaged volume {}", staged.volume());
    }

    /** Whatever still uses the disk would lose its last writes. */
    private void requireUnused(Staged staged) throws IOException {
        // Containers that have the host's root keep copies of its mounts, until the point is
        // replaced. In one step, since its name is the only record.
        Mount.makePoint(staged.readOnlyPoint(), !Files.isDirectory(staged.point()));
        Files.move(staged.readOnlyPoint(), staged.point(), StandardCopyOption.ATOMIC_MOVE);
        List<String> users = nvme.users(staged.namespace());
        if (!users.isEmpty()) {
            throw Rpc.failure(
                    Status.FAILED_PRECONDITION,
                    "volume " + staged.volume() + " is still in use: " + users);
        }
    }
}
