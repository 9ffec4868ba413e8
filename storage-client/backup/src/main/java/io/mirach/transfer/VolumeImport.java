package io.mirach.transfer;

import io.mirach.admin.AdminClient;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.pool.PoolClient;
import io.mirach.config.WrittenSize;
import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeName;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Makes a volume from an image, or brings one up to date from an export file. Confined to one
 * thread.
 */
public final class VolumeImport {
    /**
     * @param file as the user wrote it; - for standard input
     * @param sizeBytes of the volume; by default that of the disk in the file
     * @param format by default the file's name decides
     * @param pool of a new volume
     * @param project likewise
     */
    public record Order(
            String file,
            String volume,
            Optional<Long> sizeBytes,
            Optional<String> format,
            Optional<String> pool,
            Optional<String> project,
            boolean dryRun) {}

    private final Order order;
    private final String file;
    private final String name;
    private final Supplier<AdminClient> cluster;
    private final Supervisor supervisor;

    /**
     * @param cluster is asked only once the file has been checked
     */
    public VolumeImport(Order order, Supplier<AdminClient> cluster, Supervisor supervisor) {
        this.order = order;
        this.file = order.file();
        this.name = order.volume();
        this.cluster = cluster;
        this.supervisor = supervisor;
    }

    /**
     * Blocks, and returns what to tell the user. A failure or an interrupt removes a new volume.
     */
    public String run(InputStream standardInput) throws IOException, InterruptedException {
        checkName();
        try (ImageSource source = open(standardInput)) {
            refuseEmpty(source);
            return from(source);
        }
    }

    private void refuseEmpty(ImageSource source) {
        if (source.beginning().length == 0) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, source.name() + " is empty")
                    .withRemedy(
                            file.equals("-")
                                    ? "see whether the command that writes to the pipe failed"
                                    : "for an empty volume: mirach volume create "
                                            + name
                                            + " --size 10GiB");
        }
    }

    private void checkName() {
        try {
            VolumeName.check(name);
        } catch (IllegalArgumentException e) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, e.getMessage(), e);
        }
    }

    private ImageSource open(InputStream input) throws IOException {
        if (!file.equals("-")) {
            return ImageSource.open(Path.of(file));
        }
        return input == System.in
                ? ImageSource.ofStandardInput()
                : ImageSource.ofStream(ImageSource.STANDARD_INPUT, input);
    }

    private String from(ImageSource source) throws IOException, InterruptedException {
        Path named = Path.of(file);
        Optional<Compression> packed =
                order.format().isPresent()
                        ? order.format().flatMap(Compression::ofWord)
                        : Compression.ofName(named);
        if (packed.isPresent()) {
            return fromPacked(source, packed.get());
        }
        ImageFormat chosen = ImageFormat.of(order.format(), named);
        return switch (chosen) {
            case BACKUP -> fromBackup(source.bytes(), isDevice(source));
            case RAW -> fromRaw(source);
            default -> fromImage(source, chosen);
        };
    }

    private RawDisk rawDisk(ImageSource source) {
        return new RawDisk(source.name(), source.file());
    }

    private String fromRaw(ImageSource source) throws IOException, InterruptedException {
        boolean asItIs = order.format().isPresent();
        if (!asItIs) {
            rawDisk(source).checkBeginning(source.beginning());
            source.checkNotInUse();
        }
        if (source.sizeBytes().isEmpty()) {
            return fromStream(source, givenSizeBytes(source.name()), asItIs);
        }
        long diskBytes = source.sizeBytes().get();
        if (!asItIs) {
            rawDisk(source).checkEnd(source.beginning(), source.end(), diskBytes);
        }
        return into(
                sizeFor(diskBytes),
                connection -> {
                    Path path = source.file().orElseThrow();
                    RawImage.read(
                            QemuImg.dataRuns(path, diskBytes)
                                    .orElseGet(() -> DataRuns.all(diskBytes)),
                            source::bytes,
                            connection.volume(),
                            supervisor.meter("imported", diskBytes));
                    source.checkUnchanged();
                });
    }

    /** What comes once, and whose end is seen when all was read. */
    private String fromStream(ImageSource source, long sizeBytes, boolean asItIs)
            throws IOException, InterruptedException {
        return into(
                sizeBytes,
                connection -> {
                    RawDisk.Watched in = new RawDisk.Watched(source.bytes());
                    RawImage.read(in, connection.volume(), supervisor.meter("imported", 0));
                    if (!asItIs) {
                        rawDisk(source).checkEnd(source.beginning(), in.end(), in.sizeBytes());
                    }
                });
    }

    private long givenSizeBytes(String source) {
        return order.sizeBytes()
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.INVALID_ARGUMENT,
                                                "how large the disk is cannot be seen from "
                                                        + source)
                                        .withRemedy("give --size, for instance --size 40GiB"));
    }

    /** Of the volume, for a disk whose size is known. */
    private long sizeFor(long diskBytes) {
        long sizeBytes = order.sizeBytes().orElseGet(() -> roundedUp(diskBytes));
        if (sizeBytes < diskBytes) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "the disk in %s has %s, more than --size %s"
                                    .formatted(
                                            file,
                                            WrittenSize.format(diskBytes),
                                            WrittenSize.format(sizeBytes)))
                    .withRemedy("give --size " + roundedUp(diskBytes) + ", or leave it out");
        }
        return sizeBytes;
    }

    private String fromPacked(ImageSource source, Compression packed)
            throws IOException, InterruptedException {
        Optional<Content> seen = Content.in(source.beginning(), new byte[0]);
        if (!seen.flatMap(Content::format).equals(Optional.of(packed.word()))) {
            throw isNot(source, "compressed by " + packed.word(), seen);
        }
        ImageFormat inside =
                ImageFormat.of(Optional.empty(), Compression.nameInside(Path.of(file)));
        if (inside != ImageFormat.RAW && inside != ImageFormat.BACKUP) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "a " + inside.word() + " image is not read while it is compressed")
                    .withRemedy(unpackFirst(packed));
        }
        if (inside == ImageFormat.BACKUP) {
            try (Unpacking in = new Unpacking(file, packed, source.bytes())) {
                return fromBackup(in, false);
            }
        }
        long sizeBytes =
                order.sizeBytes().isEmpty() && source.file().isPresent()
                        ? roundedUp(unpackedBytes(source, packed))
                        : givenSizeBytes(source.name());
        try (Unpacking in = new Unpacking(file, packed, source.bytes());
                ImageSource disk = unpacked(in, packed)) {
            return fromStream(disk, sizeBytes, false);
        }
    }

    private ImageSource unpacked(Unpacking in, Compression packed) throws IOException {
        ImageSource disk = ImageSource.ofStream("what is in " + file, in);
        refuseEmpty(disk);
        Optional<Content> other = Content.in(disk.beginning(), new byte[0]);
        if (other.isPresent()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            disk.name()
                                    + " is "
                                    + other.get().words()
                                    + ", not the plain bytes of a disk")
                    .withRemedy(unpackFirst(packed));
        }
        return disk;
    }

    private String unpackFirst(Compression packed) {
        return file.equals("-")
                ? "unpack it to a file, and import that"
                : "unpack it, and import what comes out: " + packed.unpackCommand(Path.of(file));
    }

    /** Nothing else tells it for certain. */
    private long unpackedBytes(ImageSource source, Compression packed)
            throws IOException, InterruptedException {
        checkNameIsFree();
        order.pool().ifPresent(new PoolClient(cluster.get())::one);
        supervisor.tell(
                "unpacking " + file + " once to see how large the disk is (or give --size)");
        LongConsumer measuring = supervisor.meter("unpacked", 0);
        try (Unpacking in = new Unpacking(file, packed, source.bytes())) {
            byte[] some = new byte[1 << 20];
            long bytes = 0;
            for (int length = in.read(some); length >= 0; length = in.read(some)) {
                bytes += length;
                measuring.accept(bytes);
            }
            return bytes;
        }
    }

    /** By qemu-img. */
    private String fromImage(ImageSource source, ImageFormat chosen)
            throws IOException, InterruptedException {
        if (source.file().isEmpty()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "a " + chosen.word() + " image cannot be read from a pipe")
                    .withRemedy("write it to a file first, and import that");
        }
        Optional<Content> seen = Content.in(source.beginning(), source.end());
        Content expected = chosen == ImageFormat.OVA ? Content.TAR : Content.valueOf(chosen.name());
        if (!seen.equals(Optional.of(expected))) {
            throw isNot(source, expected.words(), seen);
        }
        ImagePart image =
                chosen == ImageFormat.OVA ? OvaArchive.disk(source) : ImagePart.allOf(source);
        SelfContained.check(image, chosen);
        source.checkNotInUse();
        long diskBytes = QemuImg.checkedSizeBytes(image, chosen);
        return into(
                sizeFor(diskBytes),
                connection -> {
                    LongConsumer progress = supervisor.meter("imported", diskBytes);
                    QemuImg.read(
                            image,
                            chosen,
                            connection.volume(),
                            socket -> supervisor.serve(connection, socket),
                            hundredths -> progress.accept((long) (diskBytes / 100.0 * hundredths)));
                    source.checkUnchanged();
                });
    }

    private static MirachException isNot(
            ImageSource source, String expected, Optional<Content> seen) {
        return new MirachException(
                        ErrorCode.INVALID_ARGUMENT,
                        source.name()
                                + " is not "
                                + expected
                                + seen.map(other -> ", but " + other.words()).orElse(""))
                .withRemedy(
                        seen.map(other -> other.remedy(source.file()))
                                .orElse("if it has the plain bytes of a disk: --format raw"));
    }

    private boolean isDevice(ImageSource source) throws IOException {
        Path path = source.file().orElse(Path.of(file.equals("-") ? "/dev/stdin" : file));
        return Files.exists(path) && TargetDevice.is(path);
    }

    private String fromBackup(InputStream bytes, boolean onDevice)
            throws IOException, InterruptedException {
        if (order.sizeBytes().isPresent()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "a backup says itself how large it is")
                    .withRemedy("leave --size out");
        }
        BackupStream.Reader stream =
                new BackupStream.Reader(new BufferedInputStream(bytes), onDevice);
        BackupHeader header = stream.header();
        if (header.base().isEmpty()) {
            return into(
                    header.sizeBytes(),
                    connection -> target(connection.chosen()).fill(connection, stream));
        }
        if (order.pool().isPresent()
                && !order.pool().get().equals(cluster.get().volume(name).pool())) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "volume " + name + " lies in another pool, and stays there")
                    .withRemedy("leave --pool out");
        }
        if (order.project().isPresent()
                && !order.project().get().equals(cluster.get().volume(name).labels().project())) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "volume " + name + " is in another project, and stays there")
                    .withRemedy("leave --project out");
        }
        BackupTarget target = target(ChosenVolume.lookUp(cluster.get(), name));
        String from = header.base().get().snapshot();
        if (order.dryRun()) {
            target.dryRun(header);
            return "would bring volume %s from %s to %s; nothing is changed (--dry-run)"
                    .formatted(name, from, header.snapshot());
        }
        target.update(stream);
        return "brought volume %s from %s to %s of %s"
                .formatted(name, from, header.snapshot(), header.volume());
    }

    private BackupTarget target(ChosenVolume volume) {
        return new BackupTarget(volume, supervisor);
    }

    private static long roundedUp(long bytes) {
        long whole = (bytes + Block.BYTES - 1) / Block.BYTES * Block.BYTES;
        return Math.max(Volume.MIN_SIZE_BYTES, whole);
    }

    private interface Filling {
        void fill(VolumeConnection connection) throws IOException, InterruptedException;
    }

    private String into(long sizeBytes, Filling filling) throws IOException, InterruptedException {
        checkSize(sizeBytes);
        NewVolume volume =
                new NewVolume(
                        cluster.get(),
                        supervisor,
                        name,
                        sizeBytes,
                        order.project().orElse(VolumeLabels.DEFAULT_PROJECT));
        if (order.dryRun()) {
            cluster.get()
                    .calls()
                    .dryRun(List.of(VolumeAdminCalls.create(volume.request(order.pool()))));
            return "would create volume %s of %s and fill it; nothing is changed (--dry-run)"
                    .formatted(name, WrittenSize.format(sizeBytes));
        }
        try {
            try (VolumeConnection connection =
                    VolumeConnection.attached(
                            volume.create(order.pool()), Attachment.Mode.READ_WRITE)) {
                filling.fill(connection);
            }
            volume.keep();
        } finally {
            volume.removeUnlessKept();
        }
        return "imported %s to volume %s, %s".formatted(file, name, WrittenSize.format(sizeBytes));
    }

    private void checkNameIsFree() {
        if (cluster.get().volumes().stream()
                .anyMatch(v -> v.name().equals(name) && v.state() != Volume.State.DELETING)) {
            throw new MirachException(
                    ErrorCode.VOLUME_EXISTS, "there is a volume '" + name + "' already");
        }
    }

    private static void checkSize(long sizeBytes) {
        try {
            Volume.checkSize(sizeBytes);
        } catch (IllegalArgumentException e) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, e.getMessage(), e)
                    .withRemedy("the next larger size that fits is --size " + roundedUp(sizeBytes));
        }
    }
}
