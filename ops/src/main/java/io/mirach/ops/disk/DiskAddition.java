package io.mirach.ops.disk;

import io.mirach.admin.AdminClient;
import io.mirach.admin.disk.DiskEncryptionCalls;
import io.mirach.cli.cluster.LocalDisks;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.RecoveryKey;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Prepares a further disk for a node that is running, and cleans up after a removed one. */
public final class DiskAddition implements LocalDisks {
    @Override
    public Optional<Plan> check(Path socket, Path disk, boolean wipe, boolean skipOverwrite)
            throws InterruptedException {
        try {
            NodeHost host = new NodeHost(Path.of("/"), Files.getOwner(socket).getName());
            boolean service = new ServiceConfig(host).hasSocket(socket);
            if (BlockDevice.isAt(disk)) {
                DiskPreparation steps =
                        DiskPreparation.check(host, List.of(disk), wipe, recoveryKey(socket));
                if (skipOverwrite) {
                    steps.skipOverwrite();
                }
                steps.adopted().forEach(owner -> requireMissing(socket, owner));
                return Optional.of(
                        new Addition(host, steps, steps.dataDirs().get(0), true, service));
            }
            return service && NodeHost.isRoot() && disk.isAbsolute() && Files.isDirectory(disk)
                    ? checkDirectory(host, socket, disk)
                    : Optional.empty();
        } catch (IOException e) {
            throw DiskPreparation.cannot("check " + disk, e);
        }
    }

    private static Optional<DiskPreparation.KeySource> recoveryKey(Path socket) {
        return DiskEncryptionCalls.show(AdminClient.ofSocket(socket))
                .publicKey()
                .map(RecoveryKey::parse)
                .map(key -> () -> key);
    }

    /** A device with data is taken only if the node misses that very disk. */
    private static void requireMissing(Path socket, DiskOwner owner) {
        if (AdminClient.ofSocket(socket).node().dataDirs().stream()
                .noneMatch(
                        dir ->
                                dir.id().equals(Optional.of(owner.dirId()))
                                        && DiskOwner.ofDirectory(Path.of(dir.path())).isEmpty())) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            owner.described() + ", and is no disk that this node misses")
                    .withRemedy(
                            "name another disk. If you are sure that nobody needs this data, add --wipe for a device, or empty a directory");
        }
    }

    @Override
    public void removed(Path socket, Path dataDir, PrintWriter progress)
            throws InterruptedException {
        try {
            NodeHost host = new NodeHost(Path.of("/"), Files.getOwner(socket).getName());
            if (NodeHost.isRoot() && new PreparedDevices(host).unlist(dataDir)) {
                ServiceConfig config = new ServiceConfig(host);
                boolean done = config.hasSocket(socket) && config.removeDataDir(dataDir);
                progress.println(
                        "Removed "
                                + dataDir
                                + (done
                                        ? " from /etc/fstab and data-dirs."
                                        : " from /etc/fstab. Remove it from data-dirs too.")
                                + (new PreparedDevices(host).encryptedAt(dataDir).isPresent()
                                        ? " Before you pull the disk, run 'mirach disk erase "
                                                + dataDir
                                                + "'."
                                        : " Unmount it before you pull the disk."));
                progress.flush();
            }
        } catch (IOException e) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            "cannot take " + dataDir + " out of /etc/fstab: " + e,
                            e)
                    .withRemedy("remove it from there and from data-dirs yourself");
        }
    }

    private static Optional<Plan> checkDirectory(NodeHost host, Path socket, Path directory)
            throws IOException, InterruptedException {
        Optional<DiskPreparation.KeySource> key = recoveryKey(socket);
        try {
            DiskPreparation steps = DiskPreparation.check(host, List.of(directory), false, key);
            steps.owners().forEach(owner -> requireMissing(socket, owner));
            // The node gets the path as it was given, because device classes go by path.
            return Optional.of(new Addition(host, steps, directory, false, true));
        } catch (MirachException refusal) {
            if (Files.getOwner(directory).getName().equals(host.user())) {
                // It was prepared by hand, perhaps for a changed unit. The node judges it.
                return Optional.empty();
            }
            throw refusal;
        }
    }

    /**
     * @param service whether the node is the one that the packaged unit starts
     */
    private record Addition(
            NodeHost host, DiskPreparation steps, Path dataDir, boolean device, boolean service)
            implements Plan {
        @Override
        public String described() {
            return steps.formatting().map(what -> "format " + what).orElse("prepare " + dataDir);
        }

        @Override
        public Optional<String> erasedClusters() {
            return steps.erasedClusters();
        }

        @Override
        public void prepare(Consumer<String> confirmation, PrintWriter progress)
                throws InterruptedException {
            Path real = steps.prepare(confirmation, progress).get(0);
            try {
                if (service) {
                    new Sandbox(host).requireWritableNow(real);
                }
            } catch (IOException e) {
                throw DiskPreparation.cannot("inspect " + Sandbox.UNIT, e);
            }
        }

        @Override
        public void added(PrintWriter progress) {
            // Scripts that add a directory list it themselves, and a second entry is an error.
            if (device && !(service && new ServiceConfig(host).addDataDir(dataDir))) {
                progress.println(
                        "Add "
                                + dataDir
                                + " to data-dirs in the node's configuration file: the node sizes its memory by that list.");
                progress.flush();
            }
        }
    }
}
