package io.mirach.raft.ratis.disk;

import io.mirach.raft.LogSegment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/**
 * A segment file of a Raft log, whatever its name is by now.
 *
 * @param directory of the log
 * @param number the index of its first entry
 */
public record NamedSegment(Path directory, long number) implements LogSegment {
    /** All segments of a log that nobody writes to, oldest first. */
    public static List<LogSegment> of(Path directory) throws IOException {
        return ReadableLog.segments(directory).stream()
                .<LogSegment>map(segment -> new NamedSegment(directory, segment.start()))
                .toList();
    }

    @Override
    public boolean keepAs(Path name) throws IOException {
        // Its name changes once, when it is closed: who misses the one name finds the other.
        if (link(name, directory.resolve("log_inprogress_" + number))) {
            return true;
        }
        try (DirectoryStream<Path> closed =
                Files.newDirectoryStream(directory, "log_" + number + "-*")) {
            for (Path file : closed) {
                return link(name, file);
            }
        }
        return false;
    }

    @Override
    public boolean isKnownToHave(long offsetBytes, ByteBuffer data) {
        return UncachedWrites.wrote(this, offsetBytes, data);
    }

    @Override
    public void recycle(List<Path> names) throws IOException {
        RecycledSegments.add(directory, names);
    }

    private static boolean link(Path name, Path file) throws IOException {
        try {
            Files.createLink(name, file);
            return true;
        } catch (FileAlreadyExistsException e) {
            return Files.exists(file) && Files.isSameFile(name, file);
        } catch (NoSuchFileException e) {
            return false;
        }
    }
}
