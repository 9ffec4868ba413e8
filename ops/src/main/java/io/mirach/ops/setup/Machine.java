package io.mirach.ops.setup;

import io.mirach.cli.CliContext;
import io.mirach.cli.Confirmation;
import io.mirach.cli.MirachCommand;
import io.mirach.cli.OrderlyEnd;
import io.mirach.cli.Progress;
import io.mirach.command.ExitCode;
import io.mirach.config.HostName;
import io.mirach.model.Printable;
import io.mirach.ops.disk.NodeHost;
import io.mirach.ops.disk.OutsideDisk;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.raft.DurableFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Model.CommandSpec;

/** The machine that is being set up, and the user who watches. Confined to one thread. */
record Machine(NodeHost host, CliContext context, PrintWriter err) {
    private static final String USER = "mirach";

    /** Work that changes the machine. */
    interface Work {
        void run() throws IOException, InterruptedException;
    }

    static Machine of(CommandSpec spec) {
        return new Machine(
                new NodeHost(Path.of("/"), USER),
                MirachCommand.contextOf(spec),
                spec.commandLine().getErr());
    }

    /** Runs the work as the only setup on this machine, and returns the exit code. */
    int change(Work work) throws InterruptedException {
        try {
            if (!NodeHost.isRoot()) {
                throw new MirachException(
                                ErrorCode.FORBIDDEN,
                                "this command configures the machine, so it needs root")
                        .withRemedy("run it as root");
            }
            try (FileChannel lock =
                    FileChannel.open(
                            host.file("/run/mirach-setup.lock"),
                            Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                            PosixFilePermissions.asFileAttribute(
                                    PosixFilePermissions.fromString("rw-------")))) {
                if (lock.tryLock() == null) {
                    throw new MirachException(
                                    ErrorCode.CONFLICT, "another setup is running on this machine")
                            .withRemedy("wait until it has finished");
                }
                return OrderlyEnd.atOnce(err)
                        .leaves("run the same command again to finish")
                        .<Integer, IOException>during(
                                () -> {
                                    work.run();
                                    return ExitCode.OK.number();
                                });
            }
        } catch (IOException e) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG, "cannot set up this machine: " + e, e)
                    .withRemedy("fix the cause, then run this command again");
        }
    }

    Progress progress() {
        return new Progress(err, context.clock());
    }

    void tell(String line) {
        progress().tell(line);
    }

    void confirm(String warning, String word) {
        Confirmation.require(context, err, Printable.line(warning), word);
    }

    /** For what may destroy a cluster's data. No option answers this. */
    void confirmById(String warning, String clusterId) {
        try {
            confirm(warning, clusterId);
        } catch (MirachException refused) {
            throw refused.withRemedy("type the cluster's id; --yes does not replace that");
        }
    }

    /** Fails unless the directory outlasts this machine. A trial needs only its disk mounted. */
    void requireLasting(Path real, boolean trial) throws IOException {
        host.requireMounted(real);
        Optional<String> objection =
                trial ? Optional.empty() : OutsideDisk.objection(host, real, List.of());
        if (objection.isPresent()) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, objection.get())
                    .withRemedy(
                            "name a directory on a removable or remote disk; for backups that you can afford to lose, add --trial");
        }
    }

    /** Creates a directory that only the services' user may enter, unless it exists. */
    void makePrivate(Path directory) throws IOException, InterruptedException {
        if (Files.isDirectory(directory)) {
            return;
        }
        // It gets its name last, so that an interruption leaves none with the wrong owner.
        Path draft = directory.resolveSibling("." + directory.getFileName() + ".new");
        NodeHost.createDirectory(draft);
        Files.setPosixFilePermissions(draft, PosixFilePermissions.fromString("rwx------"));
        host.giveToNode(draft);
        DurableFiles.rename(draft, directory);
    }

    static String hostName() {
        return HostName.find()
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.INVALID_CONFIG,
                                                "this machine has no host name")
                                        .withRemedy(
                                                "set one with 'hostnamectl set-hostname NAME'"));
    }
}
