package io.mirach.ops.disk;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The paths that systemd lets the node's service use. Without systemd there is nothing to do. */
record Sandbox(NodeHost host) {
    static final String UNIT = "mirach-node.service";
    static final String DROP_IN = "/etc/systemd/system/" + UNIT + ".d/disks.conf";
    private static final String STATE_DIRECTORY = "/var/lib/mirach";
    // By ProtectHome, PrivateTmp and PrivateDevices.
    private static final List<String> HIDDEN =
            List.of("/home", "/root", "/run/user", "/tmp", "/var/tmp", "/dev");

    boolean exists() {
        return Files.isDirectory(host.file("/run/systemd/system"));
    }

    void requireVisible(Path directory) {
        for (String hidden : HIDDEN) {
            if (exists() && directory.startsWith(host.file(hidden))) {
                throw new MirachException(
                                ErrorCode.INVALID_ARGUMENT,
                                directory
                                        + " is below "
                                        + hidden
                                        + ", which systemd hides from the node")
                        .withRemedy("use a directory elsewhere, for example below /srv");
            }
        }
    }

    /** Lets the service write below a directory from its next start on. */
    void allow(Path directory) throws IOException {
        if (!exists() || directory.startsWith(host.file(STATE_DIRECTORY))) {
            return;
        }
        // With the minus sign, the service also starts if the directory is missing.
        String line = "ReadWritePaths=\"-" + directory.toString().replace("%", "%%") + "\"";
        List<String> lines = NodeHost.lines(host.file(DROP_IN));
        if (!lines.contains(line)) {
            host.append(host.file(DROP_IN), (lines.isEmpty() ? "[Service]\n" : "") + line);
        }
    }

    /**
     * A running service may write to file systems that were mounted after its start, but not to
     * older ones.
     */
    void requireWritableNow(Path directory) throws IOException, InterruptedException {
        if (!exists()) {
            return;
        }
        Path view =
                Path.of(
                        "/proc",
                        host.run("systemctl", "show", "--value", "-pMainPID", UNIT),
                        "root");
        Path seen = Path.of(view + directory.toString());
        // In a container, new mounts may not reach the service at all.
        if (Files.exists(view) && !(Files.isWritable(seen) && Files.isSameFile(seen, directory))) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            directory
                                    + " is prepared, but systemd lets the node write there only after a restart")
                    .withRemedy(
                            "check with 'mirach ok-to-stop NODE' that a restart is safe, run 'systemctl restart mirach-node', then run this command again");
        }
    }

    /** Has systemd read the drop-in and fstab again. */
    void reload() throws IOException, InterruptedException {
        if (exists()) {
            host.run("systemctl", "daemon-reload");
        }
    }
}
