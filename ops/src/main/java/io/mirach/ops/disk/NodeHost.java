package io.mirach.ops.disk;

import io.mirach.os.Subprocess;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.raft.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The system files and programs of a node's machine. Every method blocks. */
public class NodeHost {
    private final Path root;
    private final String user;

    /**
     * @param root the directory with the machine's /etc, /run and /srv
     * @param user the account that the node runs as
     */
    public NodeHost(Path root, String user) {
        this.root = root;
        this.user = user;
    }

    public final Path file(String absolute) {
        return root.resolve(absolute.substring(1));
    }

    final String user() {
        return user;
    }

    final int userId() throws IOException, InterruptedException {
        return Integer.parseInt(run("id", "-u", "--", user));
    }

    public static boolean isRoot() throws IOException {
        return Files.getAttribute(Path.of("/proc/self"), "unix:uid").equals(0);
    }

    /** Returns what the program printed, and fails with that unless the program succeeds. */
    public String run(String program, String... arguments)
            throws IOException, InterruptedException {
        Subprocess.Outcome outcome =
                Subprocess.runToEnd(
                        Stream.concat(Stream.of(find(program).toString()), Stream.of(arguments))
                                .toList());
        if (outcome.exitCode() != 0) {
            throw new IOException(program + " failed: " + outcome.output());
        }
        return outcome.output();
    }

    /** Also looks in sbin, which PATH lacks under cron and after a plain su. */
    static Path find(String program) {
        String path = System.getenv().getOrDefault("PATH", "/usr/bin:/bin") + ":/usr/sbin:/sbin";
        return Stream.of(path.split(":", -1))
                .map(directory -> Path.of(directory, program))
                .filter(file -> file.isAbsolute() && Files.isExecutable(file))
                .findFirst()
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.INVALID_CONFIG,
                                                "the program " + program + " is not installed")
                                        .withRemedy(
                                                program.equals("cryptsetup")
                                                        ? "install the package cryptsetup-bin, or with RPMs cryptsetup"
                                                        : "install the packages e2fsprogs, mount and util-linux"));
    }

    /** The mount point that fstab has for a path without links, if it is not mounted now. */
    public final Optional<Path> unmountedAbove(Path path) throws IOException {
        for (Mount mount : Mount.atBoot(this)) {
            Path point = mount.point();
            if (point.getNameCount() > 0 && path.startsWith(point) && !Mount.isActiveAt(point)) {
                return Optional.of(point);
            }
        }
        return Optional.empty();
    }

    /** Fails if the path, which has no links, is on a file system that is not mounted now. */
    public final void requireMounted(Path path) throws IOException {
        Optional<Path> point = unmountedAbove(path);
        if (point.isPresent()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            point.get()
                                    + " is listed in /etc/fstab but is not mounted, so the data would go to another disk")
                    .withRemedy("mount it, then run this command again");
        }
    }

    /** Makes the node's user the owner of a directory, but not of its contents. */
    public final void giveToNode(Path directory) throws IOException, InterruptedException {
        int id = userId();
        if (!Files.getAttribute(directory, "unix:uid").equals(id)) {
            Files.setAttribute(directory, "unix:uid", id, LinkOption.NOFOLLOW_LINKS);
            DurableFiles.sync(directory);
        }
    }

    /**
     * Hands over the files of a data dir from a system with other user ids. Other users' files stay
     * theirs, and no link is followed.
     */
    final void giveDataToNode(Path directory) throws IOException, InterruptedException {
        if (DiskOwner.ofDirectory(directory).isEmpty() || !isRoot()) {
            return;
        }
        String identity = directory.resolve(DiskOwner.FILE).toString();
        String before = String.valueOf(Files.getAttribute(Path.of(identity), "unix:uid"));
        if (!before.equals(String.valueOf(userId()))) {
            String owner = userId() + ":" + run("id", "-g", "--", user);
            run(
                    "sh",
                    "-c",
                    "find \"$0\" -xdev -uid \"$1\" ! -samefile \"$2\" -exec chown -h \"$3\" {} +",
                    directory.toString(),
                    before,
                    identity,
                    owner);
            // Last, so that an interrupted run is repeated.
            run("chown", "-h", owner, identity);
            run("sync", "--file-system", identity);
        }
    }

    /** Creates a directory and its parents, durably, and readable whatever the umask is. */
    public static void createDirectory(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            createDirectory(parent(directory));
            Files.createDirectory(directory);
            Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
            DurableFiles.sync(parent(directory));
        }
    }

    /** The file to lock during changes: concurrent commands would lose each other's lines. */
    final FileChannel openLock() throws IOException {
        createDirectory(file("/run"));
        return FileChannel.open(
                file("/run/mirach-disk-preparation.lock"),
                Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                onlyOwner("rw-------"));
    }

    static FileAttribute<?> onlyOwner(String mode) {
        return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode));
    }

    static Path parent(Path file) {
        return Objects.requireNonNullElse(file.getParent(), file);
    }

    /** A missing file has no lines. */
    static List<String> lines(Path file) throws IOException {
        return new String(bytes(file), StandardCharsets.UTF_8).lines().toList();
    }

    private static byte[] bytes(Path file) throws IOException {
        return Files.notExists(file) ? new byte[0] : Files.readAllBytes(file);
    }

    /** Adds a line atomically. The other lines keep their bytes, whatever their encoding is. */
    final void append(Path file, String line) throws IOException {
        byte[] old = bytes(file);
        boolean complete = old.length == 0 || old[old.length - 1] == '\n';
        byte[] added = ((complete ? "" : "\n") + line + "\n").getBytes(StandardCharsets.UTF_8);
        replace(file, ByteBuffer.allocate(old.length + added.length).put(old).put(added).array());
    }

    /** Removes lines atomically. The other lines keep their bytes. */
    final void removeLines(Path file, Predicate<String> unwanted) throws IOException {
        String old = new String(bytes(file), StandardCharsets.ISO_8859_1);
        String kept =
                Stream.of(old.split("(?<=\n)", -1))
                        .filter(unwanted.negate())
                        .collect(Collectors.joining());
        if (!kept.equals(old)) {
            replace(file, kept.getBytes(StandardCharsets.ISO_8859_1));
        }
    }

    /** Replaces a file atomically and durably. It keeps its owner and mode. */
    public void replace(Path file, byte[] content) throws IOException {
        boolean exists = Files.exists(file);
        Path real = exists ? file.toRealPath() : file;
        Path draft = real.resolveSibling("." + real.getFileName() + ".mirach");
        createDirectory(parent(real));
        Files.deleteIfExists(draft);
        if (exists) {
            Files.copy(real, draft, StandardCopyOption.COPY_ATTRIBUTES);
        } else {
            Files.setPosixFilePermissions(
                    Files.createFile(draft), PosixFilePermissions.fromString("rw-r--r--"));
        }
        Files.write(draft, content);
        DurableFiles.sync(draft);
        DurableFiles.rename(draft, real);
    }
}
