package io.mirach.ops.setup;

import java.io.PrintWriter;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mirach reset}. */
@Command(
        name = "reset",
        description = {
            "Undo the setup of this machine, and keep its data.",
            "Run it as root. It stops the services, deletes their generated configuration and their state directories, unmounts the disks and takes them out of /etc/fstab. The data on the disks, the disks' keys and the backup keys stay.",
            "It is refused while the cluster needs this node, or a client uses this gateway."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  mirach reset",
            "  mirach reset gateway",
            "  mirach reset --wipe    # after 'mirach node remove'"
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class ResetCommand implements Callable<Integer> {
    @Spec CommandSpec spec;

    @Parameters(
            paramLabel = "SERVICE",
            description = "node, gateway or backup. Default: all that this machine has.")
    List<Reset.Kind> kinds = List.of();

    @Option(
            names = "--wipe",
            description =
                    "Also erase the node's devices, and their keys. Remove the node from its cluster first.")
    boolean wipe;

    @Option(
            names = "--force",
            description =
                    "Skip the checks. This can stop guests and destroy the last copy of their data, so you must type the cluster's id.")
    boolean force;

    @Option(
            names = {"-y", "--yes"},
            description = "Do not ask, except with --force.")
    boolean yes;

    @Override
    public Integer call() throws InterruptedException {
        Machine machine = Machine.of(spec);
        return machine.change(
                () -> {
                    Reset reset =
                            new Reset(
                                    machine,
                                    kinds.isEmpty()
                                            ? EnumSet.allOf(Reset.Kind.class)
                                            : EnumSet.copyOf(kinds),
                                    wipe);
                    PrintWriter out = spec.commandLine().getOut();
                    out.println(reset.run(force, yes));
                    out.flush();
                });
    }
}
