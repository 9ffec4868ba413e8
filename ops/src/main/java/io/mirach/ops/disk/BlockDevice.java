package io.mirach.ops.disk;

import io.mirach.cli.ByteSize;
import io.mirach.host.DiskUsers;
import io.mirach.host.Machine;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.node.dir.DeviceStack;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Stream;

/**
 * A disk, partition or logical volume. No method writes to it.
 *
 * @param sys its directory in sysfs
 * @param sequence changes when another disk takes the same name; empty before Linux 5.15
 */
record BlockDevice(Path file, Path sys, long sizeBytes, String sequence) {
    private static final int FILE_TYPE = 0xf000;
    private static final int BLOCK_DEVICE = 0x6000;
    private static final int SECTOR_BYTES = 512;
    // libblkid looks up to 4 MiB from the start, and 1.5 MiB from the end.
    private static final int SIGNATURE_BYTES = 5 << 20;
    // This also protects boot loaders' partitions, which have no signature.
    private static final long MIN_BYTES = 256L << 20;
    private static final int LEAST_SAMPLES = 512;
    private static final int SAMPLE_BYTES = 16 << 10;
    // How the model of an NVMe/TCP disk from a gateway begins.
    private static final String VOLUME_MODEL = "Mirach ";
    private static final Set<String> PARTITION_TABLES = Set.of("dos", "gpt", "PMBR");

    /**
     * @param uuid empty if this type has none
     */
    record Signature(String type, String uuid) {}

    static boolean isAt(Path path) throws IOException {
        return Files.exists(path)
                && ((Integer) Files.getAttribute(path, "unix:mode") & FILE_TYPE) == BLOCK_DEVICE;
    }

    static BlockDevice at(Path path) throws IOException {
        Path sys =
                DeviceStack.ofDevice(path)
                        .orElseThrow(() -> new IOException("sysfs lacks " + path))
                        .sys();
        return new BlockDevice(
                path.toRealPath(),
                sys,
                Long.parseLong(attribute(sys, "size")) * SECTOR_BYTES,
                attribute(wholeDisk(sys), "diskseq"));
    }

    private static String attribute(Path sys, String name) throws IOException {
        return String.join(" ", NodeHost.lines(sys.resolve(name))).strip();
    }

    private static boolean isPartition(Path sys) {
        return Files.exists(sys.resolve("partition"));
    }

    private static Path wholeDisk(Path sys) {
        return isPartition(sys) ? NodeHost.parent(sys) : sys;
    }

    boolean holds(Path directory) throws IOException {
        return Files.exists(directory)
                && Files.getAttribute(directory, "unix:dev")
                        .equals(Files.getAttribute(file, "unix:rdev"));
    }

    /** File systems, partition tables, and the headers of LVM, RAID, LUKS, Ceph and others. */
    List<Signature> signatures(NodeHost host) throws IOException, InterruptedException {
        // libblkid takes an unreadable device for a blank one. So read first: while the device is
        // open, libblkid gets the same bytes from the page cache.
        try (RandomAccessFile device = new RandomAccessFile(file.toFile(), "r")) {
            byte[] bytes = new byte[(int) Math.min(SIGNATURE_BYTES, sizeBytes)];
            device.readFully(bytes);
            device.seek(sizeBytes - bytes.length);
            device.readFully(bytes);
            // This only lists. Unlike blkid, wipefs also reports damaged and leftover signatures.
            return host.run(
                            "wipefs",
                            "--no-act",
                            "--noheadings",
                            "--output",
                            "TYPE,UUID",
                            file.toString())
                    .lines()
                    .map(line -> (line + " ").split(" +", 2))
                    .map(fields -> new Signature(fields[0], fields[1].strip()))
                    .distinct()
                    .toList();
        }
    }

    /** Such as {@code /dev/sdb (4 TiB, model X, serial number Y)}. */
    String described() {
        Path disk = wholeDisk(sys);
        StringJoiner facts = new StringJoiner(", ", file + " (", ")");
        facts.add(ByteSize.format(sizeBytes));
        label(disk, "device/model").ifPresent(model -> facts.add("model " + model));
        label(disk, "device/serial")
                .or(() -> label(disk, "serial"))
                .or(() -> label(disk, "device/vpd_pg80"))
                .ifPresent(serial -> facts.add("serial number " + serial));
        return facts.toString();
    }

    /** Drivers differ in which of these files they have, and some fail to read them. */
    private static Optional<String> label(Path disk, String name) {
        try {
            String text = Files.readString(disk.resolve(name), StandardCharsets.ISO_8859_1);
            // A SCSI page has a header of four bytes.
            return Optional.of(name.contains("vpd_") ? text.replaceFirst("(?s)^.{4}", "") : text)
                    .map(raw -> raw.replaceAll("[^ -~]", "").strip())
                    .filter(clean -> !clean.isEmpty());
        } catch (IOException unknown) {
            return Optional.empty();
        }
    }

    /** A node that stored its data on a volume would wait for itself. */
    void requireNoVolume() throws IOException {
        if (isOnVolume(sys)) {
            throw unfit("is a mapped Mirach volume, or is stored on one");
        }
    }

    /** By itself, the mapping would get no line in crypttab. */
    void requireNoOwnMapping() throws IOException {
        if (attribute(sys, "dm/name").matches("mirach-" + LuksDisk.UUID.pattern())) {
            throw unfit("is the unlocked form of a disk that Mirach has encrypted");
        }
    }

    private static boolean isOnVolume(Path sys) throws IOException {
        Path disk = wholeDisk(sys);
        for (Path below : entries(disk.resolve("slaves"))) {
            if (isOnVolume(below.toRealPath())) {
                return true;
            }
        }
        return label(disk, "device/model").orElse("").startsWith(VOLUME_MODEL);
    }

    private static List<Path> entries(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.toList();
        }
    }

    private List<Path> partitions() throws IOException {
        return entries(sys).stream().filter(BlockDevice::isPartition).toList();
    }

    void requireUnused() throws IOException {
        Set<String> users = new LinkedHashSet<>();
        for (Path part : Stream.concat(Stream.of(sys), partitions().stream()).toList()) {
            String name = NodeHost.parent(wholeDisk(sys)).relativize(part).toString();
            users.addAll(new DiskUsers(new Machine(Path.of("/")), name).all());
        }
        if (!users.isEmpty()) {
            throw new MirachException(
                            ErrorCode.CONFLICT, file + " is in use: " + String.join("; ", users))
                    .withRemedy(
                            "name an unused device, or an empty directory; 'lsblk -fp' lists the devices");
        }
    }

    /** What other programs would recognize on it, worded to follow "has". */
    Optional<String> structure(NodeHost host) throws IOException, InterruptedException {
        List<String> found = signatures(host).stream().map(Signature::type).toList();
        if (!found.isEmpty()) {
            return Optional.of("the signature of " + String.join(" and ", found));
        }
        return partitions().isEmpty() ? Optional.empty() : Optional.of("partitions");
    }

    /**
     * What formatting would destroy, worded to follow "has"; empty if the device is blank. Fails if
     * it cannot be formatted at all.
     */
    Optional<String> content(NodeHost host) throws IOException, InterruptedException {
        requireUnused();
        if (isPartition(sys)) {
            requireOnlyPartitionsOnDisk(host);
        }
        if (attribute(sys, "ro").equals("1")) {
            throw unfit("is read-only");
        }
        if (sizeBytes < MIN_BYTES) {
            throw unfit("is too small: it has " + ByteSize.format(sizeBytes));
        }
        Optional<String> structure = structure(host);
        return structure.isPresent() || isErased()
                ? structure
                : Optional.of("data of an unknown kind");
    }

    /**
     * Images such as qcow2, databases and plain dm-crypt have no signature that libblkid knows.
     * Reading all of a large disk would take hours, so this reads both ends and samples between.
     */
    private boolean isErased() throws IOException {
        try (RandomAccessFile device = new RandomAccessFile(file.toFile(), "r")) {
            boolean erased =
                    isErased(device, 0, SIGNATURE_BYTES)
                            && isErased(device, sizeBytes - SIGNATURE_BYTES, SIGNATURE_BYTES);
            long stepBytes = Long.highestOneBit(sizeBytes / LEAST_SAMPLES);
            for (long at = stepBytes; erased && at + SAMPLE_BYTES <= sizeBytes; at += stepBytes) {
                erased = isErased(device, at, SAMPLE_BYTES);
            }
            return erased;
        }
    }

    private static boolean isErased(RandomAccessFile device, long offset, int length)
            throws IOException {
        byte[] bytes = new byte[length];
        device.seek(offset);
        device.readFully(bytes);
        // NVMe lets a device return ones for blocks that were never written.
        return (bytes[0] == 0 || bytes[0] == -1)
                && Arrays.equals(bytes, 0, length - 1, bytes, 1, length);
    }

    /**
     * The kernel keeps the partitions of a disk that was later formatted as a whole. They look
     * blank.
     */
    private void requireOnlyPartitionsOnDisk(NodeHost host)
            throws IOException, InterruptedException {
        Path disk = Path.of("/dev", String.valueOf(wholeDisk(sys).getFileName()).replace('!', '/'));
        for (Signature found : at(disk).signatures(host)) {
            if (!PARTITION_TABLES.contains(found.type())) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                file
                                        + " may hold data, because its disk "
                                        + disk
                                        + " has the signature of "
                                        + found.type())
                        .withRemedy("name another device; 'lsblk -fp' lists them");
            }
        }
    }

    private MirachException unfit(String why) {
        return new MirachException(ErrorCode.INVALID_ARGUMENT, file + " " + why)
                .withRemedy("name another device; 'lsblk -p' lists them");
    }
}
