package io.mirach.cli.volume;

import static io.mirach.cli.volume.VolumeViews.free;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code mirach volume set}. */
class VolumeSetCommandTest extends CliOnFakeServer {
    @Test
    void stripesAreSetByName() {
        server.on("POST /v1/volumes/vm1/settings", free());
        assertThat(run("volume", "set", "vm1", "--stripes=8"))
                .isEqualTo(new CliRun(0, "settings of volume vm1: limits none\n", ""));
        assertThat(server.received().get(0).body().orElseThrow().toString())
                .isEqualTo("{\"strictReads\":null,\"stripes\":8,\"limits\":null,\"labels\":null}");
    }

    @Test
    void limitsAreSetOneByOne() {
        server.on("POST /v1/volumes/vm1/settings", free());
        assertThat(
                        run(
                                        "volume",
                                        "set",
                                        "vm1",
                                        "--write-iops=500",
                                        "--read-rate=none",
                                        "--write-rate=64MiB",
                                        "--burst=10s")
                                .exitCode())
                .isZero();
        assertThat(server.received().get(0).body().orElseThrow().toString())
                .isEqualTo(
                        "{\"strictReads\":null,\"limits\":{\"readIops\":null,\"writeIops\":500,\"readBytesPerSecond\":0,"
                                + "\"writeBytesPerSecond\":67108864,\"burstMs\":10000},\"labels\":null}");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--write-iops=0",
                "--write-iops=-5",
                "--write-iops=many",
                "--read-rate=1KiB",
                "--read-rate=0",
                "--write-rate=2TiB",
                "--burst=2h",
                "--burst=900000h",
                "--burst=never",
                ""
            })
    void limitsThatMakeNoSenseAreRefused(String option) {
        CliRun run =
                option.isEmpty()
                        ? run("volume", "set", "vm1")
                        : run("volume", "set", "vm1", option);
        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).startsWith("error: INVALID_ARGUMENT: ").contains("remedy: ");
        assertThat(server.received()).isEmpty();
    }

    @Test
    void stripesAreANumberUpTo64OrAuto() {
        server.on("POST /v1/volumes/vm1/settings", free());
        for (String wrong : new String[] {"0", "65", "-1", "all"}) {
            assertThat(run("volume", "set", "vm1", "--stripes=" + wrong).err())
                    .contains("from 1 to 64");
        }
        run("volume", "set", "vm1", "--stripes=64");
        run("volume", "set", "vm1", "--stripes=auto");
        assertThat(server.received())
                .extracting(sent -> sent.body().orElseThrow().path("stripes").toString())
                .containsExactly("64", "0");
    }
}
