package io.mirach.cli;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The root of all commands; holds what they share. */
@Command(
        name = "mirach",
        description = "Replicated block storage for virtual machines and containers.",
        synopsisSubcommandLabel = "COMMAND",
        versionProvider = MirachVersion.class,
        sortOptions = false,
        footer = {
            "",
            "Start here:",
            "  mirach dev                          run a test cluster on this machine",
            "  mirach volume create vm1 --size 10GiB",
            "  mirach attach vm1                   print the NBD URI for the hypervisor",
            "  mirach status",
            "",
            "Commands use the first of: --endpoint HOST:PORT[,...], MIRACH_ENDPOINT, the dev",
            "cluster, the login saved by 'mirach login', and this node's admin socket.",
            "Run 'mirach COMMAND --help' for options and examples. See also",
            "'mirach help exit-codes' and 'mirach help units'."
        })
public final class MirachCommand {
    private final CliContext context;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = ScopeType.INHERIT,
            description = "Show this help.")
    boolean help;

    @Option(
            names = {"-V", "--version"},
            versionHelp = true,
            description = "Show the version.")
    boolean version;

    @Option(
            names = "--debug",
            scope = ScopeType.INHERIT,
            description = "Print a stack trace with an error.")
    boolean debug;

    MirachCommand(CliContext context) {
        this.context = context;
    }

    /** The surroundings, for a command anywhere in the tree. */
    public static CliContext contextOf(CommandSpec spec) {
        return ((MirachCommand) spec.root().userObject()).context;
    }
}
