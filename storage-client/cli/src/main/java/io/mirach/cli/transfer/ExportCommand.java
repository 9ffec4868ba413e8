package io.mirach.cli.transfer;

import io.mirach.admin.AdminClient;
import io.mirach.cli.ApiOptions;
import io.mirach.cli.MirachCommand;
import io.mirach.cli.TemporaryLogin;
import io.mirach.cli.WriteFailure;
import io.mirach.command.ExitCode;
import io.mirach.model.Doubt;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.transfer.VolumeExport;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mirach volume export}. */
@Command(
        name = "export",
        description = {
            "Export a volume or a snapshot to an image file.",
            "A volume is attached read-only during the export, which blocks exclusive"
                    + " writers. The command fails with VOLUME_IN_USE if the volume is attached"
                    + " for writing, or a shared writer attaches it meanwhile. A snapshot can be"
                    + " exported at any time. Raw files are sparse.",
            "The format 'backup' is an export file (.mbk), not a scheduled"
                    + " backup. It has a checksum of the content, and can be incremental"
                    + " (--from); see docs/export-files.md.",
            "The file appears under its name only once it is complete. A block"
                    + " device must be at least as large as the volume; zeroes are written"
                    + " to it too."
        },
        footer = {
            "",
            "Examples:",
            "  mirach volume export golden golden.qcow2",
            "  mirach volume export vm1@monday vm1.qcow2",
            "  mirach volume export vm1 - | zstd > vm1.raw.zst",
            "  mirach volume export vm1@sunday vm1-sunday.mbk",
            "  mirach volume export vm1@monday vm1-monday.mbk --from sunday"
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class ExportCommand implements Callable<Integer> {
    @Spec CommandSpec spec;

    @Mixin ApiOptions api;

    @Parameters(
            index = "0",
            paramLabel = "VOLUME[@SNAPSHOT]",
            description = "The volume or snapshot to export.")
    String name;

    @Parameters(
            index = "1",
            paramLabel = "FILE",
            description = "A file, a pipe or a block device; - for standard output.")
    String file;

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description =
                    "The file format: raw, backup, qcow2, vmdk, vhd, vhdx, vdi or qed."
                            + " All but the first two need qemu-img. Default: from the file name, or"
                            + " else raw.")
    Optional<String> format = Optional.empty();

    @Option(
            names = "--from",
            paramLabel = "SNAPSHOT",
            description =
                    "Export only the changes since this snapshot of the same volume, in"
                            + " the format 'backup'. Import the file into a volume that has that"
                            + " snapshot's content.")
    Optional<String> from = Optional.empty();

    @Option(
            names = "--force",
            description =
                    "Overwrite an existing file or block device. A symbolic link is kept,"
                            + " and its target is replaced.")
    boolean force;

    @Option(
            names = "--unencrypted",
            description =
                    "Allow exporting a volume of an encrypted project. The file is plaintext.")
    boolean unencrypted;

    @Option(
            names = "--in-doubt",
            description =
                    "Allow exporting a volume that is not accepted after a recovery, or its snapshots. The file does not show that it may lack data.")
    boolean inDoubt;

    @Override
    public Integer call() throws InterruptedException {
        try (TemporaryLogin login = api.login(Role.OPERATOR)) {
            return export(login);
        }
    }

    private int export(TemporaryLogin login) throws InterruptedException {
        CommandSupervisor supervisor = new CommandSupervisor(spec);
        VolumeExport.Order order =
                new VolumeExport.Order(name, file, format, from, force, unencrypted);
        VolumeExport work =
                new VolumeExport(order, () -> requireAccepted(login.client()), supervisor);
        supervisor.during(
                () -> {
                    try {
                        String result = work.run(MirachCommand.contextOf(spec).terminal());
                        if (!order.toStandardOutput()) {
                            spec.commandLine().getOut().println(result);
                        }
                    } catch (ClosedByInterruptException e) {
                        throw interrupted(e);
                    } catch (IOException e) {
                        throw order.toStandardOutput()
                                ? WriteFailure.ofStandardOutput(e)
                                : WriteFailure.of(Path.of(file), e);
                    }
                    return ExitCode.OK;
                });
        return ExitCode.OK.number();
    }

    /** A nightly export would replace the last good file, which no mark protects. */
    private AdminClient requireAccepted(AdminClient client) {
        String volume = name.split("@", 2)[0];
        Optional<Doubt> doubt =
                inDoubt
                        ? Optional.empty()
                        : Doubt.of(client.volume(volume).options()).filter(Doubt::concernsContent);
        if (doubt.isPresent()) {
            throw new MirachException(ErrorCode.CONFLICT, doubt.get().detail(volume))
                    .withRemedy("add --in-doubt, or " + doubt.get().remedy(volume));
        }
        return client;
    }

    private static InterruptedException interrupted(IOException e) {
        InterruptedException interruption = new InterruptedException("interrupted while writing");
        interruption.initCause(e);
        return interruption;
    }
}
