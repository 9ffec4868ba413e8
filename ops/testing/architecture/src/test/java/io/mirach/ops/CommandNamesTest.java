package io.mirach.ops;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCli;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** Aliases, suggestions and the list of commands, with the commands of all modules. */
class CommandNamesTest {
    private static String run(int exitCode, String words) {
        CliContext context =
                new CliContext(
                        Map.of(),
                        Path.of("/nonexistent"),
                        false,
                        CliClock.system(),
                        InputStream.nullInputStream());
        StringWriter text = new StringWriter();
        CommandLine mirach = MirachCli.commandLine(context, MirachCli.installed());
        mirach.setOut(new PrintWriter(text)).setErr(new PrintWriter(text));
        assertThat(mirach.execute(words.split(" "))).as("%s", text).isEqualTo(exitCode);
        return text.toString();
    }

    @Test
    void everyCommandIsListedUnderATask() {
        String help = run(0, "--help");
        assertThat(help).contains("\nManage volumes:\n  volume ");
        String other = help.substring(help.indexOf("\nOther:")).split("\n\n", 2)[0];
        assertThat(
                        Pattern.compile("(?m)^  (\\S+)")
                                .matcher(other)
                                .results()
                                .map(row -> row.group(1)))
                .containsExactly("completion", "help");
    }

    @ParameterizedTest
    @CsvSource({
        "volume list, volume ls",
        "volume delete, volume rm",
        "volume info, volume show",
        "volume attach, volume attach",
        "volume unmap, volume unmap",
        "node rm, node remove",
        "pool rm, pool remove",
        "standby failover, standby promote",
        "rebalance status, rebalance show",
    })
    void usualVerbsWork(String typed, String command) {
        assertThat(run(0, typed + " --help")).startsWith("Usage: mirach " + command + " ");
    }

    @ParameterizedTest
    @CsvSource({
        "statsu, mirach, status",
        "STATUS, mirach, status",
        "volumes, mirach, volume",
        "snap ls, mirach, snapshot",
        "--debug volume creat a, mirach volume, create",
        "help volme, mirach, volume",
        "volume rm a --dryrun, mirach volume rm, --dry-run",
    })
    void aMistakeGetsSimilarNames(String typed, String command, String first) {
        assertThat(run(2, typed))
                .contains("\nremedy: see '" + command + " --help'; similar names: " + first);
    }

    @ParameterizedTest
    @CsvSource({
        "pool shrink fast, mirach pool",
        "volume ls --json, mirach volume ls",
        "volume show a b, mirach volume show",
    })
    void withoutASimilarNameTheRemedyIsTheHelp(String typed, String command) {
        assertThat(run(2, typed)).endsWith("\nremedy: see '" + command + " --help'\n");
    }
}
