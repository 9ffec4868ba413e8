package io.mirach.ops.csi.node;

import static java.util.Objects.requireNonNull;

import io.mirach.os.AtomicFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Marks disks for the udev rule that keeps the node from activating LVM or RAID on them. */
final class GuestDisks {
    private static final Logger LOG = LoggerFactory.getLogger(GuestDisks.class);
    private static final String RULES = "61-mirach-guests.rules";
    private static final Path UDEV = Path.of("/run/udev");
    private static final Path MARKS = UDEV.resolve("mirach");

    private GuestDisks() {}

    /** At the start, since udev takes up to 3 s to notice a new rule. */
    static void installRule() {
        if (!Files.isWritable(UDEV)) {
            LOG.warn("{} is not writable, so this node may activate LVM on raw volumes", UDEV);
            return;
        }
        try (InputStream rules =
                requireNonNull(GuestDisks.class.getResourceAsStream("/" + RULES))) {
            Files.createDirectories(MARKS);
            Path folder = Files.createDirectories(UDEV.resolve("rules.d"));
            AtomicFile.replace(folder.resolve(RULES), rules.readAllBytes());
        } catch (IOException e) {
            LOG.warn("This node may activate LVM on raw volumes: {}", e.toString());
        }
    }

    /** Before the disk is connected. */
    static void mark(String subsystem) throws IOException {
        if (Files.isDirectory(MARKS)) {
            Files.write(MARKS.resolve(subsystem), new byte[0]);
        }
    }

    static void unmark(String subsystem) throws IOException {
        Files.deleteIfExists(MARKS.resolve(subsystem));
    }
}
