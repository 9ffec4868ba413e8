package io.mirach.ops.csi.node;

import io.grpc.Status;
import io.mirach.ops.csi.rpc.Access;
import io.mirach.ops.csi.rpc.Rpc;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A block device of this node.
 *
 * @param name the kernel's, such as nvme0n1 or loop3
 */
record Disk(String name) {
    private static final Logger LOG = LoggerFactory.getLogger(Disk.class);
    private static final Path SYS = Path.of("/sys/block");
    private static final int SECTOR_BYTES = 512;
    // blkid looks up to 4 MiB from the start, and 1.5 MiB from the end.
    private static final int SIGNATURE_BYTES = 5 << 20;
    private static final int SUPERBLOCKS_BYTES = 4096;
    private static final int BLKID_FOUND_NOTHING = 2;
    private static final int E2FSCK_LEFT_ERRORS = 4;
    private static final int E2FSCK_COULD_NOT_CHECK = 8;
    private static final int E2FSCK_MISUSED = 16;
    // The defaults of mkfs follow the image's release, but the node's kernel must mount the result.
    private static final String XFS_FEATURES = "-m bigtime=1,inobtcount=1,rmapbt=0 -i nrext64=0";
    private static final String EXT4_FEATURES =
            "none,has_journal,ext_attr,resize_inode,dir_index,filetype,extent,64bit,flex_bg,"
                    + "sparse_super,large_file,huge_file,dir_nlink,extra_isize,metadata_csum";

    Path file() {
        return Path.of("/dev", name);
    }

    /** Empty once the disk is gone. */
    private String attribute(String attribute) {
        try {
            return Files.readString(SYS.resolve(name).resolve(attribute)).strip();
        } catch (IOException gone) {
            return "";
        }
    }

    long sizeBytes() {
        return Long.parseLong("0" + attribute("size")) * SECTOR_BYTES;
    }

    boolean isReadOnly() {
        return attribute("ro").equals("1");
    }

    boolean isSourceOf(Mount mount) {
        return mount.isDevice()
                ? mount.deviceName().equals(name)
                : mount.device().equals(attribute("dev"));
    }

    boolean isLoop() {
        return name.matches("loop\\d+");
    }

    /** A read-only mount does not keep anybody from writing to a device; this does. */
    Disk makeReadOnlyLoop() throws IOException, InterruptedException {
        // Not any that is unmounted: one that was detached stays until its last close, and then its
        // number goes to another volume.
        List<String> printed =
                Program.run(
                                "losetup",
                                "--find",
                                "--show",
                                "--read-only",
                                "--direct-io=on",
                                file().toString())
                        .lines()
                        .toList();
        return loops().stream()
                .filter(loop -> printed.contains(loop.file().toString()))
                .findFirst()
                .orElseThrow();
    }

    /** Those of {@link #makeReadOnlyLoop}. The kubelet's own are on other files. */
    List<Disk> loops() throws IOException {
        try (Stream<Path> all = Files.list(SYS)) {
            return all.map(folder -> new Disk(String.valueOf(folder.getFileName())))
                    // The kernel leaves out /dev once the container that made it has ended.
                    .filter(
                            each ->
                                    each.isLoop()
                                            && each.isReadOnly()
                                            && each.attribute("loop/backing_file")
                                                    .matches("(/dev)?/" + Pattern.quote(name)))
                    .toList();
        }
    }

    void detachLoop() throws IOException, InterruptedException {
        if (!attribute("loop/backing_file").isEmpty()) {
            Program.run("losetup", "--detach", file().toString());
        }
    }

    /**
     * Mounts its file system, and first makes one if the volume never had any.
     *
     * @param used whether the volume is known to have held data
     */
    void mount(Path point, Access access, UUID namespace, boolean used)
            throws IOException, InterruptedException {
        FormatMark mark = new FormatMark(this, namespace);
        String type = fileSystem(access, mark, used);
        if (!access.readsOnly() && !isReadOnly()) {
            mark.clear();
            if (type.equals(Access.EXT4)) {
                checkExt4();
            }
        }
        List<String> options = new ArrayList<>(access.mountFlags());
        options.add(access.readsOnly() ? "ro" : "rw");
        if (type.equals(Access.XFS)) {
            // A clone has its parent's UUID.
            options.add("nouuid");
        }
        Program mount =
                Program.attempt(
                        "mount",
                        "-t",
                        type,
                        "-o",
                        String.join(",", options),
                        file().toString(),
                        point.toString());
        if (mount.exitCode() != 0 && isReadOnly()) {
            throw Rpc.failure(
                    Status.FAILED_PRECONDITION,
                    mount.output()
                            + " A snapshot of a mounted volume has a journal to replay: mount it for writing once, or use the mount option norecovery");
        }
        mount.succeeded();
    }

    /**
     * Replays the journal, and checks everything only if the file system has recorded an error.
     * Linux refuses to grow such a file system. Repairs that may lose files are left to a person.
     */
    private void checkExt4() throws IOException, InterruptedException {
        Program check = Program.attempt("e2fsck", "-p", file().toString());
        if (check.exitCode() >= E2FSCK_MISUSED) {
            check.succeeded();
        }
        // Its exit codes for that, 8 and 12, are also those of a check that was aborted.
        if (check.exitCode() >= E2FSCK_COULD_NOT_CHECK
                && check.output().startsWith(file() + " has unsupported feature(s):")) {
            // A newer system has made it. The kernel may well know its features.
            LOG.warn("Mounting {} unchecked: {}", file(), check.output());
            return;
        }
        if (check.exitCode() >= E2FSCK_LEFT_ERRORS) {
            throw Rpc.failure(
                    Status.FAILED_PRECONDITION,
                    "the file system needs a manual repair: take a snapshot, then use 'mirach map' and e2fsck. "
                            + check.output());
        }
        if (check.exitCode() != 0) {
            LOG.warn("Repaired {}: {}", file(), check.output());
        }
    }

    private String fileSystem(Access access, FormatMark mark, boolean used)
            throws IOException, InterruptedException {
        Program blkid = probe();
        if (blkid.exitCode() == BLKID_FOUND_NOTHING && blkid.output().isEmpty() && beginsBlank()) {
            if (used && !mark.isSet()) {
                throw Rpc.failure(
                        Status.FAILED_PRECONDITION,
                        "the volume has held data, but its file system is gone; it is not formatted again. Restore a backup, or delete the claim; see docs/kubernetes.md");
            }
            return format(access, mark);
        }
        List<String> found =
                (blkid.exitCode() == BLKID_FOUND_NOTHING ? "" : blkid.succeeded())
                        .lines()
                        .filter(line -> line.matches("(PT)?TYPE=.*"))
                        .toList();
        return Stream.of(Access.EXT4, Access.XFS)
                .filter(type -> found.contains("TYPE=" + type))
                .filter(type -> access.fileSystem().isEmpty() || access.fileSystem().equals(type))
                .findFirst()
                .orElseThrow(
                        () ->
                                Rpc.failure(
                                        Status.FAILED_PRECONDITION,
                                        "the volume holds "
                                                + (found.isEmpty() ? "unknown data" : found)
                                                + ", not the file system that is asked for; it is left as it is"));
    }

    /** Of a disk that it cannot read, blkid says the same as of a blank one. */
    private Program probe() throws IOException, InterruptedException {
        // While the device is open, blkid gets from the page cache what was read here.
        try (RandomAccessFile device = new RandomAccessFile(file().toFile(), "r")) {
            byte[] bytes = new byte[(int) Math.min(SIGNATURE_BYTES, sizeBytes())];
            device.readFully(bytes);
            device.seek(sizeBytes() - bytes.length);
            device.readFully(bytes);
            return Program.attempt("blkid", "--probe", "--output", "export", file().toString());
        }
    }

    /** A second witness, which no read error can fool: ext4 and XFS have their superblocks here. */
    private boolean beginsBlank() throws IOException {
        try (RandomAccessFile device = new RandomAccessFile(file().toFile(), "r")) {
            byte[] bytes = new byte[SUPERBLOCKS_BYTES];
            device.readFully(bytes);
            return Arrays.equals(bytes, new byte[SUPERBLOCKS_BYTES]);
        }
    }

    private String format(Access access, FormatMark mark) throws IOException, InterruptedException {
        if (access.readsOnly()) {
            throw Rpc.failure(
                    Status.FAILED_PRECONDITION,
                    "the volume has no file system, and may only be read");
        }
        String type = access.fileSystem().isEmpty() ? Access.EXT4 : access.fileSystem();
        LOG.info("Making {} on {}", type, file());
        mark.set();
        // There is nothing to discard, and no root who needs blocks of his own.
        if (type.equals(Access.XFS)) {
            // Releases before 6.10 refuse these two options.
            String newer =
                    Program.attempt("mkfs.xfs").output().contains("parent=")
                            ? " -i exchange=0 -n parent=0"
                            : "";
            Program.run(("mkfs.xfs -q -K " + XFS_FEATURES + newer + " " + file()).split(" ", -1));
        } else {
            Program.run(
                    "mkfs.ext4",
                    "-q",
                    "-b",
                    "4096",
                    "-m",
                    "0",
                    "-E",
                    "nodiscard",
                    "-O",
                    EXT4_FEATURES,
                    file().toString());
        }
        return type;
    }

    /** Lets what stands on the disk have all of it. Does nothing if that is so. */
    void grow(Mount mount) throws IOException, InterruptedException {
        for (Disk loop : loops()) {
            Program.run("losetup", "--set-capacity", loop.file().toString());
        }
        if (mount.isDevice() || mount.isReadOnly()) {
            return;
        }
        if (mount.type().equals(Access.XFS)) {
            Program.run("xfs_growfs", "-d", mount.point().toString());
        } else {
            Program.run("resize2fs", file().toString());
        }
    }
}
