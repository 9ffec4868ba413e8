package io.mirach.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** For tests that nothing was changed. */
public final class FileTrees {
    private FileTrees() {}

    /** Owner, mode, time of the last change, and content, of all below a folder. */
    public static Map<Path, String> describe(Path folder) throws IOException {
        Map<Path, String> all = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(folder)) {
            for (Path path : paths.toList()) {
                int content =
                        Files.isRegularFile(path) ? Arrays.hashCode(Files.readAllBytes(path)) : 0;
                all.put(
                        path,
                        Files.readAttributes(path, "unix:uid,gid,mode,ctime") + " " + content);
            }
        }
        return all;
    }
}
