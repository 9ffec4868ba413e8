package io.mirach.ops.disk;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.node.dir.DirEncryption;
import io.mirach.server.node.dir.NodeDir;
import io.mirach.tls.RecoveryKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Optional;

/** A directory on a file system that the administrator mounts. Its path has no symbolic links. */
record PlannedDirectory(Path dataDir) implements PlannedDisk {
    static PlannedDirectory check(NodeHost host, Path given, boolean encrypt)
            throws IOException, InterruptedException {
        Path path = resolve(given);
        // Versions of systemd differ in how they unescape these.
        if (path.toString()
                .chars()
                .anyMatch(c -> Character.isISOControl(c) || c == '"' || c == '\\')) {
            throw invalid(
                    "the path of a data directory cannot contain control characters, double quotes or backslashes");
        }
        new Sandbox(host).requireVisible(path);
        host.requireMounted(path);
        if (Files.exists(path) && NodeDir.idAt(path).isEmpty() && !NodeDir.isBlank(path)) {
            throw new MirachException(ErrorCode.CONFLICT, path + " is not empty")
                    .withRemedy("name an empty directory or an unused block device");
        }
        for (Path above = path.getParent(); above != null; above = above.getParent()) {
            if (NodeDir.idAt(above).isPresent()) {
                throw invalid(path + " is inside the data directory " + above);
            }
        }
        if (host.file("/var/lib/mirach/node").startsWith(path)
                || host.file(PlannedDevice.MOUNT_POINTS).startsWith(path)) {
            throw invalid(
                    "Mirach keeps other files below "
                            + path
                            + ", so it cannot be a data directory");
        }
        requireReachable(host, NodeHost.parent(path));
        if (encrypt && NodeDir.idAt(path).isEmpty() && !Underlay.isEncrypted(path)) {
            throw DirEncryption.notEncrypted(path.toString());
        }
        return new PlannedDirectory(path);
    }

    private static Path resolve(Path given) throws IOException {
        if (Files.isDirectory(given)) {
            return given.toRealPath();
        }
        if (Files.exists(given, LinkOption.NOFOLLOW_LINKS)) {
            throw invalid(given + " is neither a block device nor a directory");
        }
        // A mistyped device must not become a directory.
        Path parent = NodeHost.parent(given);
        if (!given.isAbsolute()
                || !Files.isDirectory(parent)
                || isForDevices(parent.toRealPath())) {
            throw invalid("there is no block device or directory " + given);
        }
        return parent.toRealPath().resolve(given.getFileName());
    }

    private static boolean isForDevices(Path directory) {
        return directory.startsWith("/dev") && !directory.startsWith("/dev/shm");
    }

    private static void requireReachable(NodeHost host, Path parent)
            throws IOException, InterruptedException {
        if (!NodeHost.isRoot()) {
            return;
        }
        String group = host.run("id", "-g", "--", host.user());
        try {
            host.run(
                    "setpriv",
                    "--reuid=" + host.user(),
                    "--regid=" + group,
                    "--init-groups",
                    "test",
                    "-x",
                    parent.toString());
        } catch (IOException denied) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "the user "
                                    + host.user()
                                    + ", which runs the node, cannot enter "
                                    + parent,
                            denied)
                    .withRemedy(
                            "allow that with 'chmod o+x' on this directory and its parents, or use another one");
        }
    }

    private static MirachException invalid(String why) {
        return new MirachException(ErrorCode.INVALID_ARGUMENT, why)
                .withRemedy(
                        "name an empty directory or an unused block device; 'lsblk -fp' lists the devices");
    }

    @Override
    public Optional<DiskOwner> owner() {
        return DiskOwner.ofDirectory(dataDir);
    }

    @Override
    public void prepare(NodeHost host, Optional<RecoveryKey> key)
            throws IOException, InterruptedException {
        NodeHost.createDirectory(dataDir);
        new Sandbox(host).allow(dataDir);
        host.giveDataToNode(dataDir);
        host.giveToNode(dataDir);
    }
}
