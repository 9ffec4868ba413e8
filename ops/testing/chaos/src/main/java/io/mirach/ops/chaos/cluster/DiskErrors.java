package io.mirach.ops.chaos.cluster;

import io.mirach.os.AtomicFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * Has disks fail by a library that is preloaded into the nodes ({@code chaos/disk-error.c}): the
 * files of Java and of RocksDB both pass it. Needs a C compiler. Stateless but for files.
 */
public final class DiskErrors {
    public static final int SECTOR_BYTES = 512;

    private final Optional<Path> library;
    private final String whyNot;

    private DiskErrors(Optional<Path> library, String whyNot) {
        this.library = library;
        this.whyNot = whyNot;
    }

    static DiskErrors none() {
        return new DiskErrors(Optional.empty(), "no fault asked for it");
    }

    /**
     * Compiles the library into {@code folder}, if it can be compiled.
     *
     * @param sources the folder of the C files
     */
    static DiskErrors compile(Path sources, Path folder) {
        try {
            return new DiskErrors(
                    Optional.of(PreloadLibrary.compile(sources, folder, "disk-error")), "");
        } catch (ShellException e) {
            return new DiskErrors(Optional.empty(), e.getMessage());
        }
    }

    /** Why no disk can be made to fail; empty if one can. */
    Optional<String> unavailable() {
        return library.isPresent() ? Optional.empty() : Optional.of(whyNot);
    }

    /** For a process whose disk is to obey the order in {@code file}, once there is one. */
    Map<String, String> environment(Path file) {
        return library.map(
                        path ->
                                Map.of(
                                        "LD_PRELOAD",
                                        path.toString(),
                                        "DISK_ERROR_ORDER",
                                        file.toString()))
                .orElse(Map.of());
    }

    /**
     * Has calls on files below a folder fail from now on.
     *
     * @param operations some of r (read), w (write) and s (sync); or d and a number: syncs only
     *     take so many milliseconds longer; or D and a number: writes do so too; or h: reads hang
     */
    void order(Path file, String operations, Path folder) {
        try {
            give(file, operations + " " + folder);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * One sector of a file cannot be read from now on, until it is written again.
     *
     * @param offset of its first byte, a multiple of {@link #SECTOR_BYTES}
     */
    void spoil(Path file, Path target, long offset) {
        try {
            give(
                    file,
                    "b %s %s %d"
                            .formatted(
                                    Files.getAttribute(target, "unix:dev"),
                                    Files.getAttribute(target, "unix:ino"),
                                    offset));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Whether somebody has tried to read the sector. */
    boolean wasHit(Path file) {
        return Files.exists(hits(file));
    }

    private static Path hits(Path file) {
        return Path.of(file + ".hit");
    }

    private static void give(Path file, String order) throws IOException {
        AtomicFile.replace(file, (order + "\n").getBytes(StandardCharsets.UTF_8));
    }

    /** Takes the order back. */
    void heal(Path file) {
        try {
            Files.deleteIfExists(file);
            Files.deleteIfExists(hits(file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
