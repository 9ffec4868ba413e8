package io.mirach.transfer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** How Linux tells block devices apart, whatever names they have, and what it uses them for. */
record DeviceNumber(long major, long minor) {
    private static final Path MOUNTS = Path.of("/proc/self/mountinfo");
    private static final Path SWAPS = Path.of("/proc/swaps");
    private static final Path DEVICES = Path.of("/sys/dev/block");
    private static final int FILE_TYPE = 0170000;
    private static final int BLOCK_DEVICE = 0060000;

    /** Empty if it is no block device. */
    static Optional<DeviceNumber> of(Path path) throws IOException {
        int mode = (Integer) Files.getAttribute(path, "unix:mode");
        if ((mode & FILE_TYPE) != BLOCK_DEVICE) {
            return Optional.empty();
        }
        long number = (Long) Files.getAttribute(path, "unix:rdev");
        return Optional.of(
                new DeviceNumber(
                        number >> 8 & 0xfff | number >> 32 & ~0xfffL,
                        number & 0xff | number >> 12 & ~0xffL));
    }

    @Override
    public String toString() {
        return major + ":" + minor;
    }

    /** Who uses it, or a part of it; for people. Empty if nobody does who can be seen from here. */
    Optional<String> user() {
        return mounted()
                .or(this::swap)
                .or(this::holder)
                .or(() -> partitions().stream().flatMap(p -> p.user().stream()).findFirst());
    }

    private Optional<String> mounted() {
        return lines(MOUNTS).stream()
                .map(line -> List.of(line.split(" ")))
                .filter(
                        mount ->
                                mount.get(2).equals(toString())
                                        // btrfs has a number of its own there.
                                        || isNamed(mount.get(mount.lastIndexOf("-") + 2)))
                .map(mount -> "it is mounted at " + mount.get(4))
                .findFirst();
    }

    private Optional<String> swap() {
        return lines(SWAPS).stream()
                .map(line -> line.split("\\s+")[0])
                .filter(this::isNamed)
                .map(name -> "the system swaps to it")
                .findFirst();
    }

    private boolean isNamed(String path) {
        try {
            return path.startsWith("/") && of(Path.of(path)).filter(this::equals).isPresent();
        } catch (IOException gone) {
            return false;
        }
    }

    private static List<String> lines(Path file) {
        try {
            return Files.readAllLines(file);
        } catch (IOException notLinux) {
            return List.of();
        }
    }

    private Path inSys() {
        return DEVICES.resolve(toString());
    }

    /** Of LVM, RAID, multipath or encryption. */
    private Optional<String> holder() {
        return names(inSys().resolve("holders")).stream()
                .map(name -> "it is a part of " + name)
                .findFirst();
    }

    private List<DeviceNumber> partitions() {
        return names(inSys()).stream()
                .map(name -> inSys().resolve(name))
                .filter(folder -> Files.exists(folder.resolve("partition")))
                .flatMap(folder -> lines(folder.resolve("dev")).stream())
                .map(line -> line.split(":"))
                .map(n -> new DeviceNumber(Long.parseLong(n[0]), Long.parseLong(n[1])))
                .toList();
    }

    private static List<String> names(Path folder) {
        try (Stream<Path> entries = Files.list(folder)) {
            return entries.map(entry -> String.valueOf(entry.getFileName())).toList();
        } catch (IOException none) {
            return List.of();
        }
    }
}
