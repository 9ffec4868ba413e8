package io.mirach.ops.disk;

import io.mirach.model.Printable;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.node.dir.DirEncryption;
import io.mirach.tls.RecoveryKey;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The disks that Mirach has encrypted on this machine. Every method blocks, and may be repeated.
 */
public record EncryptedDisks(NodeHost host) {
    /** The ids of the recovery keys of those that are in use. */
    public List<String> recoveryKeys() throws IOException {
        return new PreparedDevices(host)
                .inUse().stream()
                        .flatMap(point -> DirEncryption.recoveryKeyOf(point).stream())
                        .distinct()
                        .toList();
    }

    /** The mount points of those in fstab. */
    public List<Path> listed() throws IOException {
        return mounts().stream().map(Mount::point).toList();
    }

    private List<Mount> mounts() throws IOException {
        return Mount.atBoot(host).stream()
                .filter(mount -> mount.source().matches(LuksDisk.MAPPED + LuksDisk.UUID.pattern()))
                .toList();
    }

    private LuksDisk diskOf(Mount mount) {
        return new LuksDisk(host, mount.source().substring(LuksDisk.MAPPED.length()));
    }

    /** Why the next boot cannot unlock one of the {@link #listed} disks. For root. */
    public Optional<String> whyLockedAtBoot(Path point) throws IOException, InterruptedException {
        for (Mount mount : mounts()) {
            if (mount.point().equals(point)) {
                LuksDisk disk = diskOf(mount);
                if (!disk.isListed()) {
                    return Optional.of(LuksDisk.CRYPTTAB + " lacks it");
                }
                Optional<Path> device = disk.device();
                return device.isPresent() ? disk.whyLocked(device.get()) : Optional.empty();
            }
        }
        return Optional.empty();
    }

    /** Whether LUKS lies under the key files too. */
    public boolean hasEncryptedKeys() throws IOException {
        return Underlay.isEncrypted(host.file(LuksDisk.KEYS));
    }

    private LuksDisk on(Path device) throws IOException, InterruptedException {
        Optional<LuksDisk> disk =
                BlockDevice.isAt(device) ? LuksDisk.on(host, device) : Optional.empty();
        return disk.orElseThrow(
                () ->
                        new MirachException(
                                        ErrorCode.INVALID_ARGUMENT,
                                        device + " is no disk that Mirach has encrypted")
                                .withRemedy(
                                        "'lsblk -fp' shows those as crypto_LUKS, with the label mirach"));
    }

    /** Restores the key file, crypttab, fstab and the mount. Returns the mount point. */
    public Path unlock(Path device, RecoveryKeyPair key, PrintWriter progress)
            throws IOException, InterruptedException {
        LuksDisk disk = on(device);
        LuksDisk.requirePrograms(host);
        BlockDevice.at(device).requireNoVolume();
        LuksHeader header = LuksHeader.read(host, device);
        if (!header.hasKeyslot() || header.token().isEmpty()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            device + " was erased or never finished, so no recovery key opens it")
                    .withRemedy("check the name with 'lsblk -fp'");
        }
        LuksHeader.Token token = header.token().get();
        if (!token.recoveryKey().equals(key.publicHalf().id())) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "%s needs the recovery key %s, and this is %s"
                                    .formatted(device, token.recoveryKey(), key.publicHalf().id()))
                    .withRemedy("name the file mirach-recovery-" + token.recoveryKey() + ".pem");
        }
        try (FileChannel lock = host.openLock()) {
            lock.lock();
            disk.restoreKey(device, key.unwrap(token));
        }
        return DiskPreparation.check(host, List.of(device), false)
                .prepare(
                        warning -> {
                            throw new MirachException(
                                    ErrorCode.CONFLICT, device + " has changed meanwhile");
                        },
                        progress)
                .get(0);
    }

    /**
     * Gives the recovery key to all disks that this machine has key files for, also to those that
     * were removed and are still here. Fails in the end if a disk in fstab was left out.
     */
    public void rewrap(RecoveryKey key, PrintWriter out) throws IOException, InterruptedException {
        PreparedDevices prepared = new PreparedDevices(host);
        List<String> failures = new ArrayList<>();
        try (FileChannel lock = host.openLock()) {
            lock.lock();
            for (Path point : prepared.recorded()) {
                Optional<LuksDisk> disk = prepared.encryptedAt(point);
                if (disk.isEmpty() || disk.get().isUnfinished()) {
                    continue;
                }
                String result;
                try {
                    result = rewrap(disk.get(), point, key);
                } catch (IOException | MirachException e) {
                    result = "not changed: " + e.getMessage();
                    if (prepared.isListed(point)) {
                        failures.add(point.toString());
                    }
                }
                out.println(Printable.line(point + ": " + result));
                out.flush();
            }
        }
        if (!failures.isEmpty()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "these disks keep their recovery key: " + String.join(", ", failures))
                    .withRemedy(
                            "bring them back, or unlock them with that key; then run this command again");
        }
    }

    private String rewrap(LuksDisk disk, Path point, RecoveryKey key)
            throws IOException, InterruptedException {
        Optional<Path> open = disk.openOn();
        Path device =
                (open.isPresent() ? open : disk.device())
                        .orElseThrow(() -> new IOException("its device is missing"));
        // Also if the token names that key: it may be damaged, which only the private half shows.
        disk.wrap(device, key);
        disk.note(device, point);
        return "the recovery key " + key.id() + " opens " + device;
    }

    /**
     * A disk that is about to be erased.
     *
     * @param device empty if it is dead or was pulled
     * @param point where it is or was mounted on this machine
     * @param listed whether fstab has it
     * @param owner whose data it holds, if that can be read
     */
    public record Erasure(
            String uuid,
            Optional<Path> device,
            Optional<Path> point,
            boolean listed,
            Optional<DiskOwner> owner) {}

    /**
     * Changes nothing.
     *
     * @param named a device, or the mount point that it had
     */
    public Erasure planErasure(Path named) throws IOException, InterruptedException {
        PreparedDevices prepared = new PreparedDevices(host);
        Optional<LuksDisk> mounted = prepared.encryptedAt(named.toAbsolutePath().normalize());
        LuksDisk disk = mounted.isPresent() ? mounted.get() : on(named);
        Optional<Path> device = mounted.isPresent() ? disk.openOn() : Optional.of(named);
        if (device.isEmpty()) {
            device = disk.device();
        }
        Optional<LuksDisk.Inside> inside = Optional.empty();
        if (device.isPresent()) {
            BlockDevice found = BlockDevice.at(device.get());
            found.requireNoVolume();
            if (disk.isOpenOn(found) || disk.whyLocked(found.file()).isEmpty()) {
                inside = Optional.of(disk.look(found));
            } else {
                found.requireUnused();
            }
        }
        Optional<Path> point = prepared.pointOf(disk.uuid());
        return new Erasure(
                disk.uuid(),
                device,
                point,
                point.isPresent() && prepared.isListed(point.get()),
                inside.flatMap(LuksDisk.Inside::owner));
    }

    /** Unmounts the disk, and destroys its keyslots and then its key file. */
    public void erase(Erasure plan) throws IOException, InterruptedException {
        LuksDisk disk = new LuksDisk(host, plan.uuid());
        // The confirmation may have taken hours.
        if (plan.device().isPresent() && !on(plan.device().get()).uuid().equals(plan.uuid())) {
            throw new MirachException(
                            ErrorCode.CONFLICT, plan.device().get() + " is another disk by now")
                    .withRemedy("run this command again");
        }
        if (plan.point().isPresent()) {
            new PreparedDevices(host).release(plan.point().get());
            new ServiceConfig(host).removeDataDir(plan.point().get());
        }
        try (FileChannel lock = host.openLock()) {
            lock.lock();
            disk.unlist();
            disk.close();
            if (plan.device().isPresent()) {
                disk.destroyKeyslots(plan.device().get());
            }
            disk.deleteKey();
            if (plan.point().isPresent()) {
                Files.deleteIfExists(DirEncryption.noteOf(plan.point().get()));
            }
        }
    }
}
