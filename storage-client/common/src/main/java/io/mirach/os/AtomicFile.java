package io.mirach.os;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * Files that a reader never sees half written. Nothing is synced, so a power cut may damage them:
 * what must survive one is written by {@code DurableFiles}, and secrets by {@code PrivateFiles}.
 */
public final class AtomicFile {
    private AtomicFile() {}

    /** Writes FILE.new and renames it. Blocks. A file has one writer at a time. */
    public static void replace(Path file, byte[] content) throws IOException {
        Path draft = file.resolveSibling(file.getFileName() + ".new");
        Files.write(draft, content);
        Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
    }
}
