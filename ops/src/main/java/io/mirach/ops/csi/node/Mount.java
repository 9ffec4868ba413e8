package io.mirach.ops.csi.node;

import io.mirach.ops.csi.rpc.Access;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A line of the mount table: a file system on a disk, or the bound file of a device. Nothing here
 * looks at the mount itself, whose disk may be gone.
 *
 * @param device MAJOR:MINOR of the file system
 * @param root what of that file system is mounted; /nvme0n1 for the file of a device
 * @param options of this mount alone
 */
record Mount(String device, String root, Path point, List<String> options, String type) {
    private static final Pattern ESCAPE = Pattern.compile("\\\\([0-7]{3})");

    static List<Mount> all() throws IOException {
        // Names of others' mounts need not be UTF-8.
        byte[] table = Files.readAllBytes(Path.of("/proc/self/mountinfo"));
        return new String(table, StandardCharsets.UTF_8).lines().map(Mount::parse).toList();
    }

    private static Mount parse(String line) {
        List<String> fields = List.of(line.split(" ", -1));
        String point =
                ESCAPE.matcher(fields.get(4))
                        .replaceAll(
                                code ->
                                        Matcher.quoteReplacement(
                                                Character.toString(
                                                        Integer.parseInt(code.group(1), 8))));
        return new Mount(
                fields.get(2),
                fields.get(3),
                Path.of(point),
                List.of(fields.get(5).split(",", -1)),
                fields.get(fields.indexOf("-") + 1));
    }

    /** The uppermost one there. */
    static Optional<Mount> at(Path point) throws IOException {
        return all().stream()
                .filter(mount -> mount.point.equals(point))
                .reduce((lower, upper) -> upper);
    }

    /** Unmounts all that is there, and deletes the empty folder or file below. */
    static void remove(Path point) throws IOException, InterruptedException {
        unmount(point);
        Files.deleteIfExists(point);
    }

    static void unmount(Path point) throws IOException, InterruptedException {
        while (at(point).isPresent()) {
            Program.run("umount", "--no-canonicalize", point.toString());
        }
    }

    /** Unmounts also what is in use. Only for a disk that is gone. */
    static void detach(Path point) throws IOException, InterruptedException {
        while (at(point).isPresent()) {
            Program.run("umount", "--no-canonicalize", "--lazy", point.toString());
        }
    }

    /** Makes the empty file or folder for a mount, unless it is there. */
    static void makePoint(Path point, boolean forDevice) throws IOException {
        if (!forDevice) {
            Files.createDirectories(point);
        } else if (!Files.exists(point)) {
            Files.createFile(point);
        }
    }

    static void bind(Path from, Path point) throws IOException, InterruptedException {
        Program.run("mount", "--bind", from.toString(), point.toString());
    }

    boolean isDevice() {
        return !type.equals(Access.EXT4) && !type.equals(Access.XFS);
    }

    /** Whether it is a file system whose disk is gone. */
    boolean isDead() {
        return !isDevice() && !Files.exists(Path.of("/sys/dev/block", device));
    }

    /** Of a device, such as nvme0n1. */
    String deviceName() {
        return root.substring(1);
    }

    boolean isReadOnly() {
        return options.contains("ro");
    }

    /** Whether both show the same device or file system. */
    boolean hasSourceOf(Mount other) {
        return device.equals(other.device) && (!isDevice() || root.equals(other.root));
    }
}
