package io.mirach.transfer;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Optional;

/**
 * By what a file or block device shows that somebody wrote to it.
 *
 * @param identity other if another file has the name now
 * @param changes other after a write
 */
record FileState(Object identity, long sizeBytes, Object changes) {
    static FileState of(Path path, FileChannel channel) throws IOException {
        BasicFileAttributes attributes = Files.readAttributes(path, BasicFileAttributes.class);
        return new FileState(
                // Null where the file system has none.
                String.valueOf(attributes.fileKey()),
                channel.size(),
                attributes.isRegularFile() ? attributes.lastModifiedTime() : sectorsWritten(path));
    }

    /** Linux counts them for each disk and partition; empty where nobody does. */
    private static List<String> sectorsWritten(Path device) throws IOException {
        Optional<DeviceNumber> number = DeviceNumber.of(device);
        if (number.isEmpty()) {
            return List.of();
        }
        Path counts = Path.of("/sys/dev/block", number.get().toString(), "stat");
        try {
            return List.of(Files.readString(counts).strip().split("\\s+")[6]);
        } catch (IOException | IndexOutOfBoundsException none) {
            return List.of();
        }
    }
}
