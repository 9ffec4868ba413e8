package io.mirach.cli;

import io.mirach.command.ExitCode;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code mirach completion}. */
@Command(
        name = CompletionCommand.NAME,
        description = "Print the completion script for bash or zsh.",
        footer = {"", "Example:", "  source <(mirach completion)"})
final class CompletionCommand implements Callable<Integer> {
    static final String NAME = "completion";

    @Spec CommandSpec spec;

    @Override
    public Integer call() {
        PrintWriter out = spec.commandLine().getOut();
        out.print(AutoComplete.bash("mirach", spec.root().commandLine()));
        out.print('\n');
        out.flush();
        return ExitCode.OK.number();
    }
}
