package io.mirach.transfer;

import io.mirach.cli.ApiOptions;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ExitCode;
import io.mirach.cli.MirachCommand;
import io.mirach.cli.OrderlyEnd;
import io.mirach.cli.WriteFailure;
import io.mirach.client.VolumeIo;
import io.mirach.model.Attachment;
import io.mirach.model.SnapshotName;
import io.mirach.model.VolumeName;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.WritableByteChannel;
import java.nio.file.InvalidPathException;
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
                    + " snapshot (--from); see docs/backup.md.",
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

    private Optional<SnapshotName> snapshot = Optional.empty();

    @Override
    public Integer call() throws InterruptedException {
        snapshot = SnapshotName.parse(name);
        if (snapshot.isEmpty() && !VolumeName.isValid(name)) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    "'" + name + "' names neither a volume nor a snapshot");
        }
        OrderlyEnd end = OrderlyEnd.cleaningUp(spec.commandLine().getErr());
        end.during(
                () -> {
                    try {
                        export(end);
                    } catch (ClosedByInterruptException e) {
                        throw interrupted(e);
                    } catch (IOException e) {
                        throw ExportTarget.isStandardOutput(file)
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

    private void export(OrderlyEnd end) throws IOException, InterruptedException {
        ImageFormat chosen = chosenFormat(path());
        if (ExportTarget.isStandardOutput(file) && MirachCommand.contextOf(spec).terminal()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "a disk is not written to a terminal")
                    .withRemedy("send it on: mirach volume export " + name + " - > FILE");
        }
        try (ExportTarget target = ExportTarget.open(file, force, spec.commandLine().getErr())) {
            if (!target.takes(chosen)) {
                throw new MirachException(
                                ErrorCode.INVALID_ARGUMENT,
                                chosen.word() + " can only be written to a file")
                        .withRemedy("name a file, or give --format raw");
            }
            end.leaves(target.leftBehind());
            String result = write(chosen, target);
            end.leaves(file + " is whole");
            if (!ExportTarget.isStandardOutput(file)) {
                spec.commandLine().getOut().println(result);
            }
        }
    }

    private Path path() {
        try {
            return Path.of(file);
        } catch (InvalidPathException e) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "no file can have that name: " + e.getReason(), e);
        }
    }

    /** Returns what to tell the user. */
    private String write(ImageFormat chosen, ExportTarget target)
            throws IOException, InterruptedException {
        try (VolumeConnection connection = connect()) {
            try {
                return write(connection, chosen, target);
            } finally {
                // Before the volume is given back: without an answer of the cluster that takes
                // long.
                target.close();
            }
        }
    }

    private String write(VolumeConnection connection, ImageFormat chosen, ExportTarget target)
            throws IOException, InterruptedException {
        VolumeIo volume = connection.volume();
        // As of now: it may be made larger meanwhile.
        long sizeBytes = volume.sizeBytes();
        String remark;
        if (chosen == ImageFormat.RAW) {
            target.expect(sizeBytes);
            RawExport.write(volume, sizeBytes, target.image(), progress(sizeBytes)::at);
            remark = target.finish(sizeBytes);
        } else if (chosen == ImageFormat.BACKUP) {
            sizeBytes = writeBackup(connection, target.channel());
            remark = target.finish(0);
        } else {
            writeByQemu(connection, target.file(), chosen);
            remark = target.finish(0);
        }
        return "exported " + name + " to " + file + ", " + ByteSize.format(sizeBytes) + remark;
    }

    private static void writeByQemu(VolumeConnection connection, Path to, ImageFormat format)
            throws IOException, InterruptedException {
        try {
            QemuImg.write(connection.volume(), to, format, connection.loops());
        } catch (MirachException e) {
            if (connection.volume().closed().isCompletedExceptionally()) {
                // The snapshot was deleted, or the attachment taken: that says more.
                VolumeConnection.get(connection.volume().closed());
            }
            if (String.valueOf(e.getMessage()).contains(WriteFailure.DISK_FULL)) {
                throw new IOException(WriteFailure.DISK_FULL, e);
            }
            throw e;
        }
    }

    private TransferProgress progress(long totalBytes) {
        return new TransferProgress(
                spec.commandLine().getErr(),
                MirachCommand.contextOf(spec).clock(),
                totalBytes > 0 ? "exported" : "read",
                totalBytes);
    }

    private ImageFormat chosenFormat(Path file) {
        Optional<Compression> expected = Compression.ofName(file);
        if (expected.isPresent() && format.isEmpty()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            file + " would not be compressed, as its name says")
                    .withRemedy(
                            "compress it on its way: mirach volume export %s - | %s > %s; or give --format"
                                    .formatted(name, expected.get().word(), ShellWord.of(file)));
        }
        ImageFormat chosen =
                from.isPresent() && format.isEmpty()
                        ? ImageFormat.BACKUP
                        : ImageFormat.of(format, file);
        if (from.isPresent() && chosen != ImageFormat.BACKUP) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "--from makes a backup, not " + chosen.word());
        }
        if (chosen == ImageFormat.BACKUP && snapshot.isEmpty()) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "a backup is made of a snapshot")
                    .withRemedy(
                            "mirach snapshot create "
                                    + name
                                    + "@NAME, then export "
                                    + name
                                    + "@NAME");
        }
        return chosen;
    }

    private long writeBackup(VolumeConnection connection, WritableByteChannel out)
            throws IOException, InterruptedException {
        SnapshotName to = snapshot.orElseThrow();
        return BackupExport.write(
                connection,
                to,
                from.map(base -> baseOf(to, base)),
                out,
                spec.commandLine().getErr(),
                progress(0)::at);
    }

    /** Also in full: VOLUME@SNAPSHOT. */
    private static SnapshotName baseOf(SnapshotName to, String base) {
        return SnapshotName.parse(base.indexOf('@') < 0 ? to.volume() + "@" + base : base)
                .filter(parsed -> parsed.volume().equals(to.volume()))
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.INVALID_ARGUMENT,
                                        "'"
                                                + base
                                                + "' does not name a snapshot of "
                                                + to.volume()));
    }

    private VolumeConnection connect() throws InterruptedException {
        ChosenVolume volume =
                ChosenVolume.lookUp(api.client(), snapshot.map(SnapshotName::volume).orElse(name));
        try {
            return snapshot.isPresent()
                    ? VolumeConnection.ofSnapshot(volume, volume.require(snapshot.get().name()))
                    : VolumeConnection.attached(volume, Attachment.Mode.READ_ONLY);
        } catch (MirachException e) {
            if (e.code() == ErrorCode.VOLUME_IN_USE) {
                throw new MirachException(e.code(), e.getMessage(), e)
                        .withRemedy(
                                "take a snapshot, and export that: mirach snapshot create "
                                        + name
                                        + "@NAME");
            }
            throw e;
        }
    }
}
