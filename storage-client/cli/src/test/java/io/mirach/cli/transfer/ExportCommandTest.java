package io.mirach.cli.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCli;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** What is refused before the cluster is asked: there is none. */
class ExportCommandTest {
    @TempDir Path folder;

    private final StringWriter err = new StringWriter();

    private int export(boolean terminal, String... words) {
        CommandLine cli =
                MirachCli.commandLine(
                        new CliContext(
                                Map.of("MIRACH_ENDPOINT", "127.0.0.1:1"),
                                folder,
                                terminal,
                                CliClock.system(),
                                InputStream.nullInputStream()),
                        List.of(new TransferCommands()));
        cli.setErr(new PrintWriter(err));
        List<String> all = new ArrayList<>(List.of("volume", "export"));
        all.addAll(List.of(words));
        return cli.execute(all.toArray(String[]::new));
    }

    private List<String> names() throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> String.valueOf(file.getFileName())).sorted().toList();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "vm1, new.raw.gz, gzip > ",
        "vm1@s, new.mbk.zst, zstd > ",
        "vm1, new.mbk, a backup is made of a snapshot",
        "VM 1, new.raw, names neither a volume nor a snapshot",
        "vm1, sub, names a folder",
        "vm1, none/new.raw, there is no ",
        "vm1, old.raw, there is a file "
    })
    void aTargetThatCannotBeMeantIsRefused(String volume, String file, String why)
            throws IOException {
        Files.createDirectory(folder.resolve("sub"));
        Files.writeString(folder.resolve("old.raw"), "old");
        assertThat(export(false, volume, folder.resolve(file).toString())).isIn(2, 4);
        assertThat(err.toString()).startsWith("error: ").contains(why).doesNotContain("\tat ");
        assertThat(names()).containsExactly("old.raw", "sub");
        assertThat(folder.resolve("old.raw")).hasContent("old");
    }

    @Test
    void onlyAStreamGoesToStandardOutputAndNoneToATerminal() {
        assertThat(export(false, "vm1", "-", "--format", "qcow2")).isEqualTo(2);
        assertThat(err.toString()).contains("qcow2 can only be written to a file");
        assertThat(export(true, "vm1", "-")).isEqualTo(2);
        assertThat(err.toString()).contains("not written to a terminal");
    }
}
