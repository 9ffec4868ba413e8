package io.mirach.transfer;

import io.mirach.admin.AdminClient;
import io.mirach.client.VolumeIo;
import io.mirach.config.WrittenSize;
import io.mirach.model.Attachment;
import io.mirach.model.ShellWord;
import io.mirach.model.SnapshotName;
import io.mirach.model.VolumeName;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.channels.WritableByteChannel;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Supplier;

/** Writes a volume or a snapshot to a file, a block device or a stream. Confined to one thread. */
public final class VolumeExport {
    /** As qemu-img says it. */
    private static final String DISK_FULL = "No space left on device";

    /**
     * @param name VOLUME or VOLUME@SNAPSHOT
     * @param file as the user wrote it
     * @param format by default the file's name decides
     * @param from only what changed since this snapshot
     * @param force whether to replace what is there
     * @param unencrypted whether an encrypted volume may be written as plaintext
     */
    public record Order(
            String name,
            String file,
            Optional<String> format,
            Optional<String> from,
            boolean force,
            boolean unencrypted) {
        public boolean toStandardOutput() {
            return ExportTarget.isStandardOutput(file);
        }
    }

    private final Order order;
    private final String name;
    private final String file;
    private final Optional<SnapshotName> snapshot;
    private final Supplier<AdminClient> cluster;
    private final Supervisor supervisor;

    /**
     * @param cluster is asked only once the file has been checked
     */
    public VolumeExport(Order order, Supplier<AdminClient> cluster, Supervisor supervisor) {
        this.order = order;
        this.name = order.name();
        this.file = order.file();
        this.cluster = cluster;
        this.supervisor = supervisor;
        snapshot = SnapshotName.parse(name);
        if (snapshot.isEmpty() && !VolumeName.isValid(name)) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    "'" + name + "' names neither a volume nor a snapshot");
        }
    }

    /**
     * Blocks, and returns what to tell the user.
     *
     * @param terminal whether standard output is one
     */
    public String run(boolean terminal) throws IOException, InterruptedException {
        ImageFormat chosen = chosenFormat(path());
        if (order.toStandardOutput() && terminal) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "a disk is not written to a terminal")
                    .withRemedy("send it on: mirach volume export " + name + " - > FILE");
        }
        try (ExportTarget target = ExportTarget.open(file, order.force(), supervisor.err())) {
            if (!target.takes(chosen)) {
                throw new MirachException(
                                ErrorCode.INVALID_ARGUMENT,
                                chosen.word() + " can only be written to a file")
                        .withRemedy("name a file, or give --format raw");
            }
            supervisor.leaves(target.leftBehind());
            String result = write(chosen, target);
            supervisor.leaves(file + " is whole");
            return result;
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
        } catch (MirachException e) {
            throw switch (e.code()) {
                case VOLUME_IN_USE -> inUse(e.getMessage(), e);
                case FENCED ->
                        inUse(
                                "volume "
                                        + name
                                        + " was taken from the export, for example by a writer",
                                e);
                default -> e;
            };
        }
    }

    private MirachException inUse(String detail, MirachException cause) {
        return new MirachException(ErrorCode.VOLUME_IN_USE, detail, cause)
                .withRemedy(
                        "take a snapshot, and export that: mirach snapshot create "
                                + name
                                + "@NAME");
    }

    private String write(VolumeConnection connection, ImageFormat chosen, ExportTarget target)
            throws IOException, InterruptedException {
        if (snapshot.isEmpty()) {
            connection.requireNoWriter();
        }
        VolumeIo volume = connection.volume();
        // As of now: it may be made larger meanwhile.
        long sizeBytes = volume.sizeBytes();
        if (chosen == ImageFormat.RAW) {
            target.expect(sizeBytes);
            RawExport.write(
                    volume, sizeBytes, target.image(), supervisor.meter("exported", sizeBytes));
        } else if (chosen == ImageFormat.BACKUP) {
            sizeBytes = writeBackup(connection, target.channel());
        } else {
            writeByQemu(connection, target.file(), chosen);
        }
        if (snapshot.isPresent()) {
            connection.requireNoRecovery();
        } else {
            connection.requireNoWriter();
        }
        String remark = target.finish(chosen == ImageFormat.RAW ? sizeBytes : 0);
        return "exported " + name + " to " + file + ", " + WrittenSize.format(sizeBytes) + remark;
    }

    private void writeByQemu(VolumeConnection connection, Path to, ImageFormat format)
            throws IOException, InterruptedException {
        try {
            QemuImg.write(
                    connection.volume(),
                    to,
                    format,
                    socket -> supervisor.serve(connection, socket));
        } catch (MirachException e) {
            if (connection.volume().closed().isCompletedExceptionally()) {
                // The snapshot was deleted, or the attachment taken: that says more.
                VolumeConnection.get(connection.volume().closed());
            }
            if (e.code() == ErrorCode.NO_SPACE) {
                throw new IOException(DISK_FULL, e);
            }
            throw e;
        }
    }

    private ImageFormat chosenFormat(Path file) {
        Optional<Compression> expected = Compression.ofName(file);
        if (expected.isPresent() && order.format().isEmpty()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            file + " would not be compressed, as its name says")
                    .withRemedy(
                            "compress it on its way: mirach volume export %s - | %s > %s; or give --format"
                                    .formatted(name, expected.get().word(), ShellWord.of(file)));
        }
        ImageFormat chosen =
                order.from().isPresent() && order.format().isEmpty()
                        ? ImageFormat.BACKUP
                        : ImageFormat.of(order.format(), file);
        if (order.from().isPresent() && chosen != ImageFormat.BACKUP) {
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
                order.from().map(base -> baseOf(to, base)),
                out,
                supervisor.err(),
                supervisor.meter("read", 0));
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
                ChosenVolume.lookUp(cluster.get(), snapshot.map(SnapshotName::volume).orElse(name));
        if (volume.encrypted() && !order.unencrypted()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "volume "
                                    + volume.name()
                                    + " is encrypted, and the export would not be")
                    .withRemedy("add --unencrypted, and protect the file yourself");
        }
        return snapshot.isPresent()
                ? VolumeConnection.ofSnapshot(volume, volume.require(snapshot.get().name()))
                : VolumeConnection.attached(volume, Attachment.Mode.READ_ONLY);
    }
}
