package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.AdminClient;
import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.ClusterChoice;
import io.mirach.cli.MirachCli;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Runs {@code mirach} in the test's JVM, since a process of its own takes a second to start.
 *
 * @param home where the commands keep their login
 */
public record Terminal(Path home, Map<String, String> variables) {
    /** Runs a command that must succeed, and returns its standard output. */
    public String run(InputStream input, String... words) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        assertThat(execute(input, out, err, words))
                .as("%s%n%s%s", List.of(words), out, err)
                .isZero();
        return out.toString();
    }

    /** The result has the standard output and the errors, in the order of their writing. */
    public Command.Result attempt(InputStream input, String... words) {
        StringWriter said = new StringWriter();
        int exitCode = execute(input, said, said, words);
        return new Command.Result(exitCode, said.toString());
    }

    /** For the cluster and the caller that a command would choose. */
    public AdminClient client() {
        return new ClusterChoice(context(InputStream.nullInputStream()), Optional.empty()).client();
    }

    /** The arguments of each command that an output tells the user to run. */
    public static List<String> printedCommands(String output) {
        return output.lines()
                .filter(line -> line.startsWith("mirach "))
                .map(line -> line.substring("mirach ".length()))
                .toList();
    }

    private int execute(InputStream input, StringWriter out, StringWriter err, String... words) {
        return MirachCli.commandLineFor(words, context(input), MirachCli.installed())
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(err))
                .execute(words);
    }

    private CliContext context(InputStream input) {
        return new CliContext(variables, home, false, CliClock.system(), input);
    }
}
