import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCli;

import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Writes a manual page for {@code mirach} and for each of its commands, from the help texts. {@code
 * ops/package} runs it. Picocli's own generator writes AsciiDoc, which needs a Ruby program to
 * become a manual page.
 */
final class ManPages {
    /** Wide enough to leave the breaking of lines to the reader's terminal. */
    private static final int ONE_LINE = 4000;

    private final StringBuilder page = new StringBuilder();
    private final CommandSpec spec;

    private ManPages(CommandSpec spec) {
        this.spec = spec;
    }

    /**
     * @param args the folder for the pages, Mirach's version and the date of the pages
     */
    public static void main(String[] args) throws IOException {
        Path folder = Path.of(args[0]);
        CliContext context = new CliContext(Map.of(), folder, false, CliClock.system(), System.in);
        CommandLine mirach = MirachCli.commandLine(context, MirachCli.installed());
        mirach.setUsageHelpAutoWidth(false).setUsageHelpWidth(ONE_LINE);
        write(folder, "mirach", mirach, args[1], args[2]);
        // An alias gets a page too.
        for (Map.Entry<String, CommandLine> command : mirach.getSubcommands().entrySet()) {
            write(folder, "mirach-" + command.getKey(), command.getValue(), args[1], args[2]);
        }
    }

    private static void write(
            Path folder, String title, CommandLine command, String version, String date)
            throws IOException {
        CommandSpec spec = command.getCommandSpec();
        ManPages manual = new ManPages(spec);
        manual.line(
                ".TH %s 1 %s \"Mirach %s\" Mirach"
                        .formatted(title.toUpperCase(Locale.ROOT), date, version));
        manual.writeBody(title);
        Files.writeString(folder.resolve(title + ".1"), manual.page);
    }

    private void writeBody(String title) {
        line(".SH NAME");
        line(text(title) + " \\- " + text(summary(spec)));
        line(".SH SYNOPSIS");
        synopsis(spec);
        line(".SH DESCRIPTION");
        description(spec);
        arguments(spec, true);
        boolean root = spec.parent() == null;
        if (!spec.subcommands().isEmpty()) {
            line(".SH COMMANDS");
        }
        for (CommandLine below : new LinkedHashSet<>(spec.subcommands().values())) {
            CommandSpec command = below.getCommandSpec();
            if (root) {
                line(".TP");
                line("\\fB" + text(command.qualifiedName("-")) + "\\fR(1)");
                line(text(summary(command)));
            } else {
                subcommand(command);
            }
        }
        footer(spec);
        line(".SH SEE ALSO");
        line(root ? "The manual in /opt/mirach/docs." : "\\fBmirach\\fR(1), /opt/mirach/docs");
    }

    private void subcommand(CommandSpec command) {
        line(".SS " + text(command.qualifiedName()));
        synopsis(command);
        line(".PP");
        description(command);
        arguments(command, false);
        footer(command);
        for (CommandLine below : new LinkedHashSet<>(command.subcommands().values())) {
            subcommand(below.getCommandSpec());
        }
    }

    private void synopsis(CommandSpec command) {
        line(text(new Help(command, Help.defaultColorScheme(Help.Ansi.OFF)).synopsis(0).strip()));
    }

    private static String summary(CommandSpec command) {
        String[] description = command.usageMessage().description();
        return description.length == 0 ? command.name() : plain(description[0]);
    }

    private void description(CommandSpec command) {
        for (String paragraph : command.usageMessage().description()) {
            line(text(plain(paragraph)));
        }
        if (command.aliases().length > 0) {
            line(text("Aliases: " + String.join(", ", command.aliases()) + "."));
        }
    }

    private void arguments(CommandSpec command, boolean inherited) {
        List<ArgSpec> shown =
                command.args().stream()
                        .filter(a -> !a.hidden() && (inherited || !a.inherited()))
                        .toList();
        if (inherited && !shown.isEmpty()) {
            line(".SH OPTIONS");
        }
        for (ArgSpec argument : shown) {
            line(".TP");
            line("\\fB" + text(nameOf(argument)) + "\\fR");
            for (String paragraph : argument.description()) {
                line(text(plain(paragraph)));
            }
        }
    }

    private static String nameOf(ArgSpec argument) {
        if (argument instanceof PositionalParamSpec) {
            return argument.paramLabel();
        }
        String names = String.join(", ", ((OptionSpec) argument).names());
        return argument.arity().max() == 0 ? names : names + "=" + argument.paramLabel();
    }

    /** Examples, which stay as they are. */
    private void footer(CommandSpec command) {
        String[] footer = command.usageMessage().footer();
        if (footer.length > 0) {
            line(".PP");
            line(".nf");
            for (String each : footer) {
                line(text(plain(each)));
            }
            line(".fi");
        }
    }

    private static String plain(String markup) {
        return Help.Ansi.OFF.string(markup.replace("%n", "\n"));
    }

    /** A line that begins with a dot or a quote would be an order to the formatter. */
    private static String text(String plain) {
        return plain.replace("\\", "\\e")
                .replace("-", "\\-")
                .replace("\n", "\n\\&")
                .replaceAll("^(?=[.'])", "\\\\&");
    }

    private void line(String line) {
        page.append(line).append('\n');
    }
}
