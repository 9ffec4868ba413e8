package io.mirach.cli.transfer;

import io.mirach.cli.ApiOptions;
import io.mirach.cli.ExitCode;
import io.mirach.cli.MirachCommand;
import io.mirach.cli.WriteFailure;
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
            "Write a volume, or a snapshot of one, to a file.",
            "A volume is attached read-only meanwhile, so nobody can write to it; refused with"
                    + " VOLUME_IN_USE while somebody may. A snapshot can be written at any time. A"
                    + " file of format raw has holes where nothing was written.",
            "The format backup has a digest of the content, and can be what changed since another"
                    + " snapshot (--from); see docs/export-files.md.",
            "The file has its name only when it is whole. A block device must be at least as large"
                    + " as the volume; it gets the volume's zeroes, too."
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
            description = "What is to be written.")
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
                    "raw, backup, qcow2, vmdk, vhd, vhdx, vdi or qed; all but the first two by"
                            + " qemu-img. Default: by the file's name, else raw.")
    Optional<String> format = Optional.empty();

    @Option(
            names = "--from",
            paramLabel = "SNAPSHOT",
            description =
                    "Only what changed since that snapshot of the same volume, as a backup that is"
                            + " applied to a volume which holds what the snapshot held.")
    Optional<String> from = Optional.empty();

    @Option(
            names = "--force",
            description =
                    "Replace a file that is there, or write over a block device. A symbolic link"
                            + " stays; what it leads to is replaced.")
    boolean force;

    @Override
    public Integer call() throws InterruptedException {
        CommandSupervisor supervisor = new CommandSupervisor(spec);
        VolumeExport.Order order = new VolumeExport.Order(name, file, format, from, force);
        VolumeExport work = new VolumeExport(order, api::client, supervisor);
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

    private static InterruptedException interrupted(IOException e) {
        InterruptedException interruption = new InterruptedException("interrupted while writing");
        interruption.initCause(e);
        return interruption;
    }
}
