package io.mirach.cli;

import io.mirach.command.ExitCode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

/** {@code mirach help [COMMAND...|exit-codes|units]}. */
@Command(
        name = "help",
        description = "Show help for a command, exit codes or units.",
        footer = {
            "",
            "Examples:",
            "  mirach help volume create",
            "  mirach help exit-codes",
            "  mirach help units"
        })
final class HelpTopicCommand implements Callable<Integer> {
    private static final String UNITS =
            """
            Sizes are binary: 10G, 10Gi and 10GiB all mean 10 x 2^30 bytes. The units are
            K, M, G, T, P and E, and a plain number means bytes. Fractions such as 1.5T are
            allowed. 10GB is refused, because it could be decimal or binary.

            Durations have the units ms, s, m (minutes), h, d, w and y (365 days). Combine
            them with the largest unit first, as in 1h30m. ISO 8601, such as PT1H, also works.

            Dates are written 2027-01-31, 2027-01-31T18:00 or 2027-01-31T18:00+01:00. A date
            without an offset is in UTC.
            """;

    @Spec CommandSpec spec;

    @Parameters(
            paramLabel = "TOPIC",
            arity = "0..*",
            description = "A command, 'exit-codes' or 'units'.")
    List<String> topic = List.of();

    @Override
    public Integer call() {
        PrintWriter out = spec.commandLine().getOut();
        if (topic.equals(List.of("exit-codes"))) {
            printExitCodes(out);
            return ExitCode.OK.number();
        }
        if (topic.equals(List.of("units"))) {
            UNITS.lines().forEach(out::println);
            out.flush();
            return ExitCode.OK.number();
        }
        CommandLine command = spec.root().commandLine();
        for (String word : topic) {
            CommandLine next = command.getSubcommands().get(word);
            if (next == null) {
                throw new MirachException(
                                ErrorCode.INVALID_ARGUMENT,
                                "there is no command '"
                                        + command.getCommandSpec().qualifiedName()
                                        + " "
                                        + word
                                        + "'")
                        .withRemedy(
                                MirachCli.usageRemedy(
                                        new UnmatchedArgumentException(command, List.of(word))));
            }
            command = next;
        }
        command.usage(out);
        return ExitCode.OK.number();
    }

    private static void printExitCodes(PrintWriter out) {
        Table table = new Table(">EXIT CODE", "MEANING");
        for (ExitCode code : ExitCode.values()) {
            table.row(code.number(), code.meaning());
        }
        table.print(out, "");
        out.println();
        out.println(
                "Errors go to standard error: 'error: CODE: cause', then 'remedy: what to do'.");
        Table codes = new Table("ERROR CODE", ">EXIT CODE");
        for (ErrorCode code : ErrorCode.values()) {
            if (code != ErrorCode.OK) {
                codes.row(code, ExitCode.of(code).number());
            }
        }
        out.println();
        codes.print(out, "");
        out.flush();
    }
}
