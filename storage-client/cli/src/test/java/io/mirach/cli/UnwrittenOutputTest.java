package io.mirach.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.VolumeView;
import io.mirach.command.ExitCode;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** A command whose output is lost is no success. */
@Tag("slow")
class UnwrittenOutputTest extends CliOnFakeServer {
    /** Takes some bytes, then none. */
    private static final class Full extends OutputStream {
        private int left;

        Full(int left) {
            this.left = left;
        }

        @Override
        public void write(int b) throws IOException {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            Objects.checkFromIndexSize(offset, length, bytes.length);
            left -= length;
            if (left < 0) {
                throw new IOException("No space left on device");
            }
        }
    }

    private final StringWriter err = new StringWriter();

    private int run(OutputStream out, String... args) {
        CommandLine commandLine =
                MirachCli.commandLine(
                        CliRun.context(
                                Map.of("MIRACH_ENDPOINT", server.endpoint().toString()),
                                Path.of("/nonexistent"),
                                clock),
                        CliRun.COMMANDS);
        commandLine.setOut(new ResultWriter(out, StandardCharsets.UTF_8));
        commandLine.setErr(new PrintWriter(err));
        return MirachCli.run(commandLine, args);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "volume ls",
                "volume ls -o json",
                "volume ls -o yaml",
                "volume ls --curl",
                "volume ls --watch",
                "volume rm vm1 --dry-run --permanent --curl",
                "help exit-codes",
                "--help",
                "volume --help",
                "--version",
                "completion"
            })
    void outputThatMeetsAFullDiskIsAnError(String words) {
        server.on("GET /v1/volumes", List.<VolumeView>of());
        assertThat(run(new Full(0), words.split(" "))).isEqualTo(ExitCode.REFUSED.number());
        assertThat(err.toString())
                .startsWith(
                        "error: NO_SPACE: cannot write standard output: No space left on device")
                .doesNotContain("\tat ");
    }

    @Test
    void whatWasWrittenInFullIsASuccess() {
        server.on("GET /v1/volumes", List.<VolumeView>of());
        assertThat(run(new Full(100_000), "volume", "ls")).isZero();
        assertThat(err.toString()).isEmpty();
    }

    @Test
    void aFailureKeepsItsOwnExitCode() {
        server.refuse("GET /v1/volumes", "NO_SUCH_VOLUME", "gone", "");
        assertThat(run(new Full(0), "volume", "ls")).isEqualTo(ExitCode.NOT_FOUND.number());
    }
}
