package io.mirach.ops.disk;

import io.mirach.model.Printable;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.RecoveryKey;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Turns block devices and directories into data dirs: first {@link #check}, then {@link #prepare}.
 * After an interruption, the same two calls finish the work. Both block.
 */
public final class DiskPreparation {
    private final NodeHost host;
    private final Optional<KeySource> encryption;
    private boolean overwrites;
    private final List<PlannedDisk> disks = new ArrayList<>();

    /** Gives the recovery key. It is asked once, after the confirmation and before any change. */
    public interface KeySource {
        RecoveryKey get() throws InterruptedException;
    }

    private DiskPreparation(NodeHost host, Optional<KeySource> encryption) {
        this.host = host;
        this.encryption = encryption;
    }

    /** As the other {@code check}, for a cluster without a recovery key. */
    public static DiskPreparation check(NodeHost host, List<Path> disks, boolean wipe)
            throws InterruptedException {
        return check(host, disks, wipe, Optional.empty());
    }

    /**
     * Fails if any of the disks cannot be used. Changes nothing.
     *
     * @param disks blank devices, empty or new directories, or data disks of one node. The caller
     *     decides by the {@link #owners} whether that is the right node.
     * @param wipe whether to format all devices that this machine does not use, whatever they hold
     * @param encryption present if all new disks must be encrypted
     */
    public static DiskPreparation check(
            NodeHost host, List<Path> disks, boolean wipe, Optional<KeySource> encryption)
            throws InterruptedException {
        DiskPreparation plan = new DiskPreparation(host, encryption);
        plan.overwrites = wipe;
        for (Path path : disks) {
            try {
                plan.add(path, wipe);
            } catch (IOException e) {
                throw cannot("check " + path, e);
            }
        }
        DiskOwner.requireOneNode(plan.owners());
        return plan;
    }

    /** With {@code wipe}, a device is otherwise filled with zeroes before it is encrypted. */
    public void skipOverwrite() {
        overwrites = false;
    }

    static MirachException lacksRecoveryKey() {
        return new MirachException(
                        ErrorCode.CONFLICT,
                        "this machine has encrypted disks, and this command has no recovery key for a further one")
                .withRemedy(
                        "give 'mirach setup' the option --encrypt, or 'mirach join' a new token. If the cluster has no recovery key, run 'mirach cluster encrypt DIR'");
    }

    /** Whether Mirach has encrypted one of the devices, or will. */
    public boolean hasEncryptedDevice() {
        return disks.stream()
                .anyMatch(disk -> disk instanceof PlannedDevice device && device.encrypted());
    }

    public static boolean isDevice(Path path) {
        try {
            return BlockDevice.isAt(path);
        } catch (IOException unreadable) {
            return false;
        }
    }

    /** What {@link #check} finds on a device, as a sentence. Fails as that does. */
    public static String describeDevice(NodeHost host, Path path) throws InterruptedException {
        try {
            PlannedDevice planned = PlannedDevice.check(host, path, List.of(), false, false);
            return planned.device().described()
                    + (planned.action() == PlannedDevice.Action.FORMAT
                            ? " is blank and unused"
                            : planned.owner()
                                    .map(owner -> " holds " + owner.content())
                                    .orElse(" is prepared for " + planned.dataDir()));
        } catch (IOException e) {
            throw cannot("check " + path, e);
        }
    }

    private void add(Path path, boolean wipe) throws IOException, InterruptedException {
        if (path.toString().isEmpty()) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "the path of a disk is empty");
        }
        requireNoLinkOf(host.userId(), path);
        PlannedDisk disk =
                BlockDevice.isAt(path)
                        ? PlannedDevice.check(host, path, dataDirs(), wipe, encryption.isPresent())
                        : PlannedDirectory.check(host, path, encryption.isPresent());
        if (disks.stream().anyMatch(other -> overlap(disk, other))) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            path + " is named twice, or overlaps another of the disks")
                    .withRemedy("name each disk once");
        }
        disks.add(disk);
        // A forgotten option or a lost record must not put plaintext beside encrypted disks.
        if (encryption.isEmpty()
                && devices(PlannedDevice.Action.FORMAT).findAny().isPresent()
                && (hasEncryptedDevice() || !new EncryptedDisks(host).listed().isEmpty())) {
            throw lacksRecoveryKey();
        }
    }

    /**
     * With a link in its own directory, the node's user could make root hand over any empty one.
     */
    private static void requireNoLinkOf(int userId, Path path) throws IOException {
        if (userId == 0 || !NodeHost.isRoot()) {
            return;
        }
        for (Path part = path.toAbsolutePath(); part != null; part = part.getParent()) {
            if (Files.isSymbolicLink(part)
                    && Files.getAttribute(part, "unix:uid", LinkOption.NOFOLLOW_LINKS)
                            .equals(userId)) {
                throw new MirachException(
                                ErrorCode.INVALID_ARGUMENT,
                                part + " is a symbolic link that belongs to the node's user")
                        .withRemedy("check where it leads, and name that path instead");
            }
        }
    }

    private static boolean overlap(PlannedDisk one, PlannedDisk other) {
        return one.dataDir().startsWith(other.dataDir())
                || other.dataDir().startsWith(one.dataDir())
                || (one instanceof PlannedDevice first
                        && other instanceof PlannedDevice second
                        && first.device().sys().equals(second.device().sys()));
    }

    /** In the order of the arguments. They need not exist before {@link #prepare}. */
    public List<Path> dataDirs() {
        return disks.stream().map(PlannedDisk::dataDir).toList();
    }

    /** Of the disks whose data is kept. */
    public List<DiskOwner> owners() {
        return disks.stream().flatMap(disk -> disk.owner().stream()).toList();
    }

    /** Of those among them that are devices which this machine does not use yet. */
    public List<DiskOwner> adopted() {
        return devices(PlannedDevice.Action.ADOPT).flatMap(disk -> disk.owner().stream()).toList();
    }

    private Stream<PlannedDevice> devices(PlannedDevice.Action action) {
        return disks.stream()
                .filter(PlannedDevice.class::isInstance)
                .map(PlannedDevice.class::cast)
                .filter(device -> device.action() == action);
    }

    /**
     * The ids of the clusters whose data the formatting erases. The user must type them, also with
     * {@code --yes}: a script that installs machines must not erase a node's disk.
     */
    public Optional<String> erasedClusters() {
        return devices(PlannedDevice.Action.FORMAT)
                .flatMap(device -> device.found().stream())
                .map(owner -> owner.clusterId().toString())
                .distinct()
                .reduce((one, next) -> one + " " + next);
    }

    private static Optional<String> formatting(PlannedDisk disk) {
        return disk instanceof PlannedDevice planned
                        && planned.action() == PlannedDevice.Action.FORMAT
                ? Optional.of(
                        planned.device().described()
                                + planned.found()
                                        .map(DiskOwner::content)
                                        .or(planned::erased)
                                        .map(content -> ", which has " + content + ",")
                                        .orElse("")
                                + (planned.encrypted()
                                        ? " with LUKS and ext4 for "
                                        : " with ext4 for ")
                                + planned.dataDir())
                : Optional.empty();
    }

    /** Names the devices that will be formatted, if there are any. */
    Optional<String> formatting() {
        return disks.stream()
                .flatMap(disk -> formatting(disk).stream())
                .reduce((one, next) -> one + ", and " + next);
    }

    /**
     * Formats and mounts the devices, and lets the node's user and service write to all disks.
     *
     * @param confirmation gets a warning in whole sentences before the first change, but only if a
     *     device will be formatted. It throws to refuse.
     * @return the {@link #dataDirs}
     */
    public List<Path> prepare(Consumer<String> confirmation, PrintWriter progress)
            throws InterruptedException {
        formatting()
                .ifPresent(
                        devices ->
                                confirmation.accept(
                                        "This formats "
                                                + devices
                                                + ". Formatting erases all data on a device."
                                                + overwriting()));
        Optional<RecoveryKey> key =
                encryption.isPresent() ? Optional.of(encryption.get().get()) : Optional.empty();
        try (FileChannel lock = host.openLock()) {
            lock.lock();
            for (PlannedDisk disk : disks) {
                formatting(disk)
                        .ifPresent(
                                device -> progress.println(Printable.line("formatting " + device)));
                disk.owner()
                        .filter(adopted()::contains)
                        .ifPresent(own -> progress.println(own.described() + "; keeping it"));
                progress.flush();
                if (disk instanceof PlannedDevice device && isOverwritten(device)) {
                    progress.println("overwriting it with zeroes; this takes hours on a hard disk");
                    progress.flush();
                    device.overwrite(host).prepare(host, key);
                } else {
                    disk.prepare(host, key);
                }
            }
            new Sandbox(host).reload();
        } catch (IOException e) {
            throw cannot("prepare the disks", e);
        }
        return dataDirs();
    }

    /** Also one that looks blank: only samples were read, and an earlier run may have been cut. */
    private boolean isOverwritten(PlannedDevice device) {
        return overwrites && device.encrypted() && device.action() == PlannedDevice.Action.FORMAT;
    }

    private String overwriting() {
        return devices(PlannedDevice.Action.FORMAT).anyMatch(this::isOverwritten)
                ? " Old plaintext is overwritten first, which takes hours on a hard disk."
                : "";
    }

    static MirachException cannot(String what, IOException failure) {
        // The subclasses' messages are often just a path.
        String reason =
                failure.getClass() == IOException.class ? failure.getMessage() : failure.toString();
        return new MirachException(
                        ErrorCode.INVALID_CONFIG, "cannot " + what + ": " + reason, failure)
                .withRemedy("fix the cause, then run this command again");
    }
}
