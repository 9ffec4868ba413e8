package io.mirach.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.NvmeAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class IoFlusherTest {
    @ParameterizedTest
    @CsvSource({
        "nvme://127.0.0.1, 4194368, true",
        "nvme://127.0.0.1, 5767232, false",
        "nvme+plain://10.0.0.1, 4194368, false"
    })
    void onlyAnUnmarkedGatewayOnLoopbackWarns(
            String listen, long flags, boolean warns, @TempDir Path proc) throws IOException {
        Path stat =
                Files.writeString(proc.resolve("stat"), "7 (a) b) S 1 7 7 0 -1 " + flags + " 90 0");
        assertThat(IoFlusher.warning(List.of(NvmeAddress.parse(listen)), stat).isPresent())
                .isEqualTo(warns);
    }
}
