package io.mirach.ops.csi.node;

import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The host orders under which this node has mounted a volume that the controller had called unused.
 * Kubernetes repeats the controller's answer for as long as the volume stays here, also after a
 * reboot. Each is an empty file, named as its subsystem.
 */
record MountedOrders(Path folder) {
    boolean has(String subsystem) {
        return !Files.notExists(folder.resolve(subsystem));
    }

    /** Also forgets the orders that are withdrawn. */
    void add(String subsystem, Predicate<String> isWithdrawn) throws IOException {
        if (Files.exists(folder.resolve(subsystem))) {
            return;
        }
        PrivateFiles.makeFolder(folder);
        PrivateFiles.replace(folder.resolve(subsystem), "");
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.toList()) {
                String other = String.valueOf(file.getFileName());
                // Another call may be writing its draft.
                if (!other.equals(subsystem)
                        && !other.endsWith(".new")
                        && isWithdrawn.test(other)) {
                    Files.deleteIfExists(file);
                }
            }
        }
    }
}
