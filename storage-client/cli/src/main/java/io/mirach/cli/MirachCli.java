package io.mirach.cli;

import io.mirach.command.CommandProvider;
import io.mirach.command.ExitCode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** The {@code mirach} command. */
public final class MirachCli {
    /** Top-level commands that also work as subcommands of {@code volume}. */
    private static final List<String> VOLUME_VERBS = List.of("attach", "detach", "map", "unmap");

    private MirachCli() {}

    public static void main(String[] args) {
        CommandLine commandLine = commandLineFor(args, CliContext.ofProcess(), installed());
        commandLine.setOut(ResultWriter.ofProcess());
        int exitCode = run(commandLine, args);
        endHttpClients();
        System.exit(exitCode);
    }

    /** Java would wait 0.3 s for their threads, and before Java 21 they cannot be closed. */
    private static void endHttpClients() {
        for (Thread thread : Thread.getAllStackTraces().keySet()) {
            if (thread.getName().endsWith("-SelectorManager")) {
                thread.interrupt();
            }
        }
    }

    /** Those that modules contribute, in the order of their places. */
    public static List<CommandProvider> installed() {
        return ServiceLoader.load(CommandProvider.class).stream()
                .map(ServiceLoader.Provider::get)
                .sorted(Comparator.comparingInt(CommandProvider::place))
                .toList();
    }

    /** Runs a command. One whose output could not be written is no success. */
    static int run(CommandLine commandLine, String... args) {
        PrintWriter out = commandLine.getOut();
        commandLine.setOut(new LineWriter(out));
        commandLine.setErr(new LineWriter(commandLine.getErr()));
        int exitCode = commandLine.execute(args);
        if (!out.checkError()) {
            return exitCode;
        }
        IOException why =
                (out instanceof ResultWriter writer
                                ? writer.failure()
                                : Optional.<IOException>empty())
                        .orElseGet(() -> new IOException("not all of it was taken"));
        MirachException failure = WriteFailure.ofStandardOutput(why);
        boolean readerGone = WriteFailure.isReaderGone(failure);
        if (!readerGone) {
            PrintWriter err = commandLine.getErr();
            printError(err, failure.code().name(), failure.getMessage());
            printRemedy(err, "what the command changed, if anything, stays changed");
            err.flush();
        }
        return exitCode == ExitCode.OK.number() ? exitCodeOf(failure).number() : exitCode;
    }

    private static int execute(ParseResult parsed) {
        CommandLine root = parsed.commandSpec().commandLine();
        try {
            return ArgumentCharacters.runUndamaged(parsed);
        } finally {
            choiceOf(root).followRotation(root.getErr());
        }
    }

    private static ClusterChoice choiceOf(CommandLine command) {
        return new ClusterChoice(
                MirachCommand.contextOf(command.getCommandSpec()),
                Stream.ofNullable(command.getParseResult())
                        .flatMap(parsed -> parsed.asCommandLineList().stream())
                        .flatMap(
                                each ->
                                        Stream.ofNullable(
                                                each.getCommandSpec().findOption("--endpoint")))
                        .flatMap(option -> option.stringValues().stream())
                        .findFirst());
    }

    private static ExitCode exitCodeOf(MirachException failure) {
        return WriteFailure.isReaderGone(failure)
                ? ExitCode.READER_GONE
                : ExitCode.of(failure.code());
    }

    /** The whole tree. */
    public static CommandLine commandLine(CliContext context, List<CommandProvider> providers) {
        return tree(
                context, providers, List.of(), (group, all, words) -> CommandTree.add(group, all));
    }

    /** As much of the tree as these arguments need; see {@link PartialTree}. */
    public static CommandLine commandLineFor(
            String[] args, CliContext context, List<CommandProvider> providers) {
        for (String word : args) {
            // Picocli reads further arguments from @FILE.
            if (word.equals(CompletionCommand.NAME) || word.startsWith("@")) {
                return commandLine(context, providers);
            }
        }
        return tree(context, providers, List.of(args), PartialTree::add);
    }

    /** Adds commands to a group, given the arguments that follow the group's name. */
    private interface Growth {
        void add(CommandLine group, List<Object> commands, List<String> words);
    }

    private static List<Object> commands(List<CommandProvider> providers) {
        List<Object> all = new ArrayList<>();
        providers.forEach(provider -> all.addAll(provider.commands()));
        all.add(new CompletionCommand());
        all.add(new HelpTopicCommand());
        return all;
    }

    private static CommandLine tree(
            CliContext context,
            List<CommandProvider> providers,
            List<String> words,
            Growth growth) {
        MirachCommand root = new MirachCommand(context);
        CommandLine commands = new CommandLine(root);
        growth.add(commands, commands(providers), words);
        CommandTree.addSynonyms(commands);
        CommandLine volume = commands.getSubcommands().get("volume");
        boolean inVolume = words.size() > 1 && words.get(0).equals("volume");
        if (volume != null && !(inVolume && volume.getSubcommands().containsKey(words.get(1)))) {
            List<Object> verbs = commands(providers);
            verbs.removeIf(command -> !VOLUME_VERBS.contains(CommandTree.declared(command).name()));
            growth.add(volume, verbs, inVolume ? words.subList(1, words.size()) : words);
        }
        commands.getHelpSectionMap().remove(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING);
        commands.getHelpSectionMap()
                .put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, new CommandList());
        commands.setUsageHelpAutoWidth(true)
                .setUsageHelpLongOptionsMaxWidth(28)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setAbbreviatedSubcommandsAllowed(false)
                .setExecutionStrategy(MirachCli::execute)
                .setParameterExceptionHandler(MirachCli::reportUsage)
                .setExecutionExceptionHandler(
                        (e, commandLine, parsed) -> report(e, commandLine, root.debug));
        return commands;
    }

    private static int reportUsage(ParameterException e, String[] args) {
        CommandLine commandLine = e.getCommandLine();
        PrintWriter err = commandLine.getErr();
        if (e.getCause() instanceof MirachException cause) {
            // A converter's refusal says more than picocli's wrapping of it.
            return report(cause, commandLine, false);
        }
        if (args.length == 0 || isGroup(commandLine) && !hasUnknownWords(e)) {
            commandLine.usage(err);
            err.flush();
            return ExitCode.USAGE.number();
        }
        printError(
                err,
                ErrorCode.INVALID_ARGUMENT.name(),
                Objects.requireNonNullElse(e.getMessage(), "wrong usage"));
        printRemedy(err, usageRemedy(e));
        err.flush();
        return ExitCode.USAGE.number();
    }

    /** Picocli's suggestions may share only two letters with the word, so none is recommended. */
    static String usageRemedy(ParameterException e) {
        String help = "see '" + e.getCommandLine().getCommandSpec().qualifiedName() + " --help'";
        List<String> similar =
                e instanceof UnmatchedArgumentException unknown
                        ? unknown.getSuggestions()
                        : List.of();
        return similar.isEmpty() ? help : help + "; similar names: " + String.join(", ", similar);
    }

    /** A command that does nothing without a subcommand. */
    private static boolean isGroup(CommandLine commandLine) {
        return !(commandLine.getCommand() instanceof Callable)
                && !(commandLine.getCommand() instanceof Runnable);
    }

    private static boolean hasUnknownWords(ParameterException e) {
        return e instanceof UnmatchedArgumentException;
    }

    private static int report(Exception e, CommandLine commandLine, boolean debug) {
        PrintWriter err = commandLine.getErr();
        commandLine.getOut().flush();
        MirachException failure = choiceOf(commandLine).explained(asMirachException(e));
        printError(
                err,
                failure.code().name(),
                Objects.requireNonNullElse(failure.getMessage(), "no detail"));
        printRemedy(err, Remedies.of(failure));
        if (debug) {
            e.printStackTrace(err);
        }
        err.flush();
        return e instanceof InterruptedException
                ? ExitCode.INTERRUPTED.number()
                : exitCodeOf(failure).number();
    }

    private static MirachException asMirachException(Exception e) {
        if (e instanceof MirachException failure) {
            return failure;
        }
        if (e instanceof InterruptedException) {
            return new MirachException(ErrorCode.UNKNOWN_OUTCOME, "interrupted", e);
        }
        // Every expected failure has a code; this one is a defect, so its kind is named, and a
        // node's log gets the whole of it. The quiet log of a short command does not.
        LoggerFactory.getLogger(MirachCli.class).warn("unexpected failure", e);
        return new MirachException(
                ErrorCode.INTERNAL, e.getClass().getSimpleName() + ": " + e.getMessage(), e);
    }

    static void printError(PrintWriter err, String code, String detail) {
        err.println("error: " + code + ": " + detail);
    }

    static void printRemedy(PrintWriter err, String remedy) {
        if (!remedy.isEmpty()) {
            err.println("remedy: " + remedy);
        }
    }
}
