package io.mirach.raft;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the file system of a folder. The simulation replaces it, since real free space differs
 * between runs.
 */
@NullMarked
public final class FileStores {
    /**
     * Marks a file store that holds one data dir and nothing else, so its files need not be
     * counted.
     */
    public interface Dedicated {}

    private static volatile Optional<Function<Path, FileStore>> simulated = Optional.empty();

    private FileStores() {}

    /** Only for a JVM in which no node is running. */
    public static void replace(Function<Path, FileStore> stores) {
        simulated = Optional.of(stores);
    }

    /** Undoes {@link #replace}. */
    public static void restore() {
        simulated = Optional.empty();
    }

    public static FileStore of(Path folder) throws IOException {
        return simulated.isPresent() ? simulated.get().apply(folder) : Files.getFileStore(folder);
    }
}
