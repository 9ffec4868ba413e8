package io.mirach.host;

import io.mirach.os.Subprocess;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The files and programs of a Linux host. Everything blocks. */
public class Machine {
    private static final Duration CLAIM_LIMIT = Duration.ofSeconds(30);

    private final Path root;

    /**
     * @param root the folder with the host's /dev, /etc, /proc, /run and /sys
     */
    public Machine(Path root) {
        this.root = root;
    }

    /**
     * @param absolute as the host calls it
     */
    public final Path file(String absolute) {
        return root.resolve(absolute.substring(1));
    }

    /** Gives the kernel an order, in one write to a file that exists. */
    protected void tell(Path file, String text) throws IOException {
        Files.writeString(file, text, StandardOpenOption.WRITE);
    }

    /** Runs a program from PATH; fails with what it printed. */
    protected void run(String... command) throws IOException, InterruptedException {
        Subprocess.Outcome outcome = Subprocess.runToEnd(List.of(command));
        if (outcome.exitCode() != 0) {
            throw new IOException(String.join(" ", command) + ": " + outcome.output());
        }
    }

    /**
     * Whether the kernel refuses to open a block device exclusively, as it does while any driver
     * holds it or a partition. Java cannot pass O_EXCL. Setting the block size makes the same
     * claim, and the present size changes nothing.
     */
    protected boolean isClaimed(Path device) {
        if (!Files.exists(device)) {
            return false;
        }
        String claim =
                "PATH=$PATH:/usr/sbin:/sbin;"
                        + " blockdev --setbsz \"$(blockdev --getbsz \"$0\")\" \"$0\"";
        try {
            // Opening hangs while the kernel waits for the partition table of a disk without paths.
            return Subprocess.runWithin(CLAIM_LIMIT, List.of("sh", "-c", claim, device.toString()))
                    .filter(outcome -> outcome.complaint().contains("busy"))
                    .isPresent();
        } catch (IOException e) {
            throw cannot("check whether " + device + " is in use", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return true;
        }
    }

    /** Empty if it cannot be read: files in /sys and /proc go at any time. */
    static Optional<String> read(Path file) {
        try {
            // Names of mounts and programs need not be UTF-8.
            return Optional.of(
                    new String(Files.readAllBytes(file), StandardCharsets.UTF_8).strip());
        } catch (IOException gone) {
            return Optional.empty();
        }
    }

    /** The entries whose names match, sorted; none if the folder is not there. */
    static List<Path> list(Path folder, String pattern) {
        try (Stream<Path> entries = Files.list(folder)) {
            return entries.filter(entry -> name(entry).matches(pattern)).sorted().toList();
        } catch (IOException | UncheckedIOException gone) {
            return List.of();
        }
    }

    static String name(Path file) {
        return String.valueOf(file.getFileName());
    }

    static MirachException cannot(String what, IOException failure) {
        return new MirachException(
                        ErrorCode.INVALID_CONFIG, "cannot " + what + ": " + failure, failure)
                .withRemedy("mend that on this host, and repeat the command");
    }
}
