package io.mirach.server.store.direct;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeviceQueueTest {
    @Test
    void aPartitionHasTheQueueOfItsDiskAndAnUnknownDeviceASmallOne(@TempDir Path sys)
            throws IOException {
        Files.writeString(
                Files.createDirectories(sys.resolve("disk/queue")).resolve("nr_requests"),
                "1023\n");
        Files.createFile(Files.createDirectories(sys.resolve("disk/p1")).resolve("partition"));
        Files.createSymbolicLink(sys.resolve("259:0"), sys.resolve("disk"));
        Files.createSymbolicLink(sys.resolve("259:257"), sys.resolve("disk/p1"));

        assertThat(DeviceQueue.size(sys, 0x10300)).isEqualTo(1023);
        assertThat(DeviceQueue.size(sys, 0x110301)).isEqualTo(1023);
        assertThat(DeviceQueue.size(sys, 0x2a)).isEqualTo(DeviceQueue.SMALL);
    }
}
