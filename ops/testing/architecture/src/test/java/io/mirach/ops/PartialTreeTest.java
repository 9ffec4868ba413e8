package io.mirach.ops;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCli;
import io.mirach.command.CommandProvider;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The part of the tree that is built for some arguments answers them as the whole tree does. */
@Tag("slow")
class PartialTreeTest {
    private static final CliContext CONTEXT =
            new CliContext(
                    Map.of(),
                    Path.of("/nonexistent"),
                    false,
                    CliClock.system(),
                    InputStream.nullInputStream());
    private static final List<CommandProvider> PROVIDERS = MirachCli.installed();
    private static final Set<String> ONLY_PRINTING = Set.of("help", "completion");

    private final CommandLine whole = MirachCli.commandLine(CONTEXT, PROVIDERS);

    private record Outcome(int exitCode, String out, String err) {}

    /** A command that would act is only named. */
    private static Outcome run(CommandLine mirach, String[] args) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        CommandLine.IExecutionStrategy real = mirach.getExecutionStrategy();
        mirach.setOut(new PrintWriter(out, true)).setErr(new PrintWriter(err, true));
        mirach.setExecutionStrategy(
                parsed -> {
                    List<CommandLine> path = parsed.asCommandLineList();
                    CommandLine last = path.get(path.size() - 1);
                    Object command = last.getCommand();
                    if (path.stream().anyMatch(CommandLine::isUsageHelpRequested)
                            || ONLY_PRINTING.contains(last.getCommandName())) {
                        return real.execute(parsed);
                    }
                    out.write("would run " + command.getClass());
                    return 0;
                });
        int exitCode = mirach.execute(args);
        mirach.setExecutionStrategy(real);
        return new Outcome(exitCode, out.toString(), err.toString());
    }

    private void assertSame(String words) {
        String[] args = words.isBlank() ? new String[0] : words.strip().split(" +");
        assertThat(run(MirachCli.commandLineFor(args, CONTEXT, PROVIDERS), args))
                .as("mirach %s", words)
                .isEqualTo(run(whole, args));
    }

    private void assertSameFrom(String path, CommandLine command) {
        Stream.of("", " --help", " --hepl").forEach(end -> assertSame(path + end));
        if (command.getSubcommands().isEmpty()) {
            return;
        }
        Stream.of("help %s", "--debug %s -h", "%s list -h", "%s delete -h", "%s info -h")
                .forEach(form -> assertSame(form.formatted(path)));
        // Aliases are keys, too.
        command.getSubcommands()
                .forEach(
                        (name, below) -> {
                            assertSame(path + " " + name + "x");
                            assertSameFrom(path + " " + name, below);
                        });
    }

    @Test
    void everyCommandHasTheSameHelpSuggestionsAndExitCodes() {
        assertSameFrom("", whole);
    }

    @Test
    void soHaveWordsInUnusualPlaces(@TempDir Path temp) throws IOException {
        Path file = Files.writeString(temp.resolve("words"), "volume attach --help");
        Stream.of(
                        "@" + file,
                        "help @" + file,
                        "--version",
                        "--debug completion",
                        "-h volume ls",
                        "-- volume ls",
                        "volume --debug ls -h",
                        "volume -h attach",
                        "volume ls rm",
                        "volume show help",
                        "help volume list",
                        "help volume map",
                        "help volume creat",
                        "help map volume",
                        "help dev node kill",
                        "statsu ls volume -h",
                        "dev --nodes 3 node kill 1")
                .forEach(this::assertSame);
    }
}
