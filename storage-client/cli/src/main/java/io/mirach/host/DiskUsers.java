package io.mirach.host;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Looks once for what uses a disk or its partitions. */
public final class DiskUsers {
    // It opens a disk for a moment after each change.
    private static final Set<String> UDEV = Set.of("(udev-worker)", "systemd-udevd");
    private static final int FILE_TYPE = 0xf000;
    private static final int BLOCK_DEVICE = 0x6000;

    private final Machine machine;
    // In /sys/block.
    private final List<Path> parts = new ArrayList<>();
    private final Set<String> files = new HashSet<>();
    // MAJOR:MINOR
    private final Set<String> numbers = new HashSet<>();
    private final Set<String> found = new LinkedHashSet<>();

    /**
     * @param disk its path below /sys/block
     */
    public DiskUsers(Machine machine, String disk) {
        this.machine = machine;
        Path whole = machine.file("/sys/block/" + disk);
        parts.add(whole);
        parts.addAll(Machine.list(whole, disk + "p\\d+"));
        for (Path part : parts) {
            files.add("/dev/" + Machine.name(part));
            Machine.read(part.resolve("dev")).ifPresent(numbers::add);
        }
    }

    public List<String> all() {
        List<Path> processes = Machine.list(machine.file("/proc"), "\\d+");
        Set<Path> namespaces = new HashSet<>();
        for (Path process : processes) {
            // A container has mounts of its own.
            if (namespaces.add(target(process.resolve("ns/mnt")).orElse(process))) {
                findMounts(process);
            }
        }
        if (found.isEmpty()) {
            findFileSystems();
        }
        findKernelUsers();
        processes.forEach(this::findOpenFiles);
        String whole = Machine.name(parts.get(0));
        if (found.isEmpty() && machine.isClaimed(machine.file("/dev/" + whole))) {
            found.add("held by the kernel, as for an imported ZFS pool");
        }
        return List.copyOf(found);
    }

    private void findMounts(Path process) {
        for (List<String> mount : rows(process.resolve("mountinfo"))) {
            // Btrfs shows a number of its own. The source follows "-" and the type.
            int source = mount.indexOf("-") + 2;
            if (source > 4
                    && source < mount.size()
                    && (numbers.contains(mount.get(2)) || files.contains(mount.get(source)))) {
                found.add("mounted at " + mount.get(4));
            }
        }
    }

    /** No table shows one after a lazy unmount, nor the further disks of a Btrfs. */
    private void findFileSystems() {
        List<Path> folders = new ArrayList<>(Machine.list(machine.file("/sys/fs"), "ext4|xfs"));
        Machine.list(machine.file("/sys/fs/btrfs"), ".*")
                .forEach(each -> folders.add(each.resolve("devices")));
        for (Path part : parts) {
            if (folders.stream().anyMatch(each -> Files.exists(each.resolve(Machine.name(part))))) {
                found.add("a file system on " + Machine.name(part) + " is active");
            }
        }
    }

    private void findKernelUsers() {
        for (Path part : parts) {
            Machine.list(part.resolve("holders"), ".*")
                    .forEach(holder -> found.add("held by " + Machine.name(holder)));
        }
        for (Path loop : Machine.list(machine.file("/sys/block"), "loop\\d+")) {
            if (files.contains(Machine.read(loop.resolve("loop/backing_file")).orElse(""))) {
                found.add("held by " + Machine.name(loop));
            }
        }
        if (rows(machine.file("/proc/swaps")).stream()
                .anyMatch(row -> files.contains(row.get(0)))) {
            found.add("used as swap");
        }
    }

    private void findOpenFiles(Path process) {
        if (Machine.list(process.resolve("fd"), ".*").stream().anyMatch(this::isOfDisk)) {
            String program = Machine.read(process.resolve("comm")).orElse("?");
            if (!UDEV.contains(program)) {
                found.add("open in process " + Machine.name(process) + " (" + program + ")");
            }
        }
    }

    private boolean isOfDisk(Path descriptor) {
        String file = target(descriptor).map(Path::toString).orElse("");
        // A container may have another name for it. Other files may hang with their server.
        return files.contains(file) || (file.startsWith("/dev/") && hasOurNumber(descriptor));
    }

    private boolean hasOurNumber(Path descriptor) {
        try {
            int mode = (Integer) Files.getAttribute(descriptor, "unix:mode");
            long device = (Long) Files.getAttribute(descriptor, "unix:rdev");
            long major = (device >> 8) & 0xfff;
            long minor = (device & 0xff) | ((device >> 12) & 0xfff00);
            return (mode & FILE_TYPE) == BLOCK_DEVICE && numbers.contains(major + ":" + minor);
        } catch (IOException closed) {
            return false;
        }
    }

    private static Optional<Path> target(Path link) {
        try {
            return Optional.of(Files.readSymbolicLink(link));
        } catch (IOException gone) {
            return Optional.empty();
        }
    }

    private static List<List<String>> rows(Path table) {
        Stream<String> lines = Machine.read(table).orElse("").lines();
        return lines.map(line -> List.of(line.split("\\s+", -1))).toList();
    }
}
