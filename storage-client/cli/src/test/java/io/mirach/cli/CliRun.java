package io.mirach.cli;

import io.mirach.cli.access.AccessCommandProvider;
import io.mirach.cli.cluster.ClusterCommandProvider;
import io.mirach.cli.load.LoadCommandProvider;
import io.mirach.cli.volume.VolumeCommandProvider;
import io.mirach.command.CommandProvider;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine;

/** What a command printed and how it ended. */
public record CliRun(int exitCode, String out, String err) {
    /** Those that lie beside the program. */
    static final List<CommandProvider> COMMANDS =
            List.of(
                    new ClusterCommandProvider(),
                    new VolumeCommandProvider(),
                    new LoadCommandProvider(),
                    new AccessCommandProvider());

    /** The same, and what else a module contributes. */
    static List<CommandProvider> commandsAnd(CommandProvider more) {
        return Stream.concat(COMMANDS.stream(), Stream.of(more)).toList();
    }

    static CliRun of(CliContext context, List<CommandProvider> providers, String... args) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        CommandLine commandLine = MirachCli.commandLine(context, providers);
        commandLine.setOut(new PrintWriter(out));
        commandLine.setErr(new PrintWriter(err));
        int exitCode = MirachCli.run(commandLine, args);
        return new CliRun(exitCode, out.toString(), err.toString());
    }

    static CliContext context(Map<String, String> environment, Path home, CliClock clock) {
        return new CliContext(environment, home, false, clock, InputStream.nullInputStream());
    }
}
