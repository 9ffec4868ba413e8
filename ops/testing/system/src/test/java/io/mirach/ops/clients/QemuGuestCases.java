package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A QEMU guest makes a file system on its disk, writes, powers off, boots again in the newest QEMU
 * and reads the same checksums.
 */
abstract class QemuGuestCases {
    private static final Duration LIMIT = Duration.ofMinutes(4);
    private static final Pattern LAST_WORD =
            Pattern.compile("MIRACH-GUEST (wrote|read|failed)( [^\\r\\n]*)");

    @TempDir Path work;

    @Test
    void aGuestReadsAfterARebootWhatItWroteBefore() {
        GuestImage image = GuestImage.pack(work);
        TestCluster cluster = SharedCluster.get();
        cluster.mirach("volume", "create", "rebooted", "--size", "2GiB");
        String written = boot(Clients.INSTALLED, image, cluster.uri("rebooted"), "write");
        String read = boot(Clients.NEWEST, image, cluster.uri("rebooted"), "read");
        assertThat(written).startsWith("wrote ");
        assertThat(read).isEqualTo(written.replace("wrote ", "read "));
    }

    private static String boot(Clients clients, GuestImage image, String uri, String step) {
        String output =
                clients.command(
                                image.boot(
                                        step,
                                        "-m",
                                        "256",
                                        "-nographic",
                                        "-drive",
                                        "file="
                                                + uri
                                                + ",format=raw,if=virtio,cache=none,discard=unmap"))
                        .run(LIMIT);
        Matcher matcher = LAST_WORD.matcher(output);
        assertThat(matcher.find()).as("the guest said nothing:%n%s", output).isTrue();
        return matcher.group(1) + matcher.group(2).stripTrailing();
    }
}
