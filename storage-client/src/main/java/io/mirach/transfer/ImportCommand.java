package io.mirach.transfer;

import io.mirach.cli.ApiOptions;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ExitCode;
import io.mirach.cli.MirachCommand;
import io.mirach.cli.OrderlyEnd;
import io.mirach.cli.Progress;
import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.model.Volume;
import io.mirach.model.VolumeName;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mirach volume import}. */
@Command(
        name = "import",
        description = {
            "Make a volume from the image of a disk, or bring one up to date from a backup.",
            "What is zero in it takes no space. If it fails, or is told to end, the volume is"
                    + " removed again.",
            "A backup (docs/backup.md) that was exported with --from is applied to a volume that"
                    + " holds what it was made from, which is checked. Afterwards the volume has a"
                    + " snapshot of the same name as the one that was exported.",
            "The formats qcow2, vmdk, vhd, vhdx, vdi, qed and ova need qemu-img; compressed images"
                    + " need the program that unpacks them. No format is ever guessed from what is"
                    + " in the file, but what is no disk, or was cut short, is refused."
        },
        footer = {
            "",
            "Examples:",
            "  mirach volume import debian-12.qcow2 golden",
            "  mirach volume import disk.raw vm1 --size 40GiB",
            "  mirach volume import disk.raw.zst vm1",
            "  ssh HOST cat /dev/vg0/disk | mirach volume import - vm1 --size 40GiB",
            "  mirach volume import vm1-monday.mbk vm1-copy",
            "  ssh HOST mirach volume export vm1@monday - --from sunday |"
                    + " mirach volume import - vm1-copy --format backup"
        })
final class ImportCommand implements Callable<Integer> {
    @Spec CommandSpec spec;

    @Mixin ApiOptions api;

    @Parameters(index = "0", paramLabel = "FILE", description = "The image; - for standard input.")
    String file;

    @Parameters(index = "1", paramLabel = "VOLUME", description = "The volume's name.")
    String name;

    @Option(
            names = {"-s", "--size"},
            paramLabel = "SIZE",
            description = "Of the volume. Default: that of the disk in the file.")
    Optional<String> size = Optional.empty();

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description =
                    "raw, backup, qcow2, vmdk, vhd, vhdx, vdi, qed or ova; or how a raw disk or"
                            + " backup is compressed: gzip, xz, zstd, bzip2, lz4, lzip or lzop."
                            + " Default: by the file's name, else raw. If it is given, raw takes any"
                            + " bytes as they are.")
    Optional<String> format = Optional.empty();

    @Option(
            names = "--dry-run",
            description = "Check file and cluster and say what would be done; change nothing.")
    boolean dryRun;

    private OrderlyEnd end;

    @Override
    public Integer call() throws InterruptedException {
        checkName();
        end = OrderlyEnd.cleaningUp(spec.commandLine().getErr());
        try {
            return end.during(
                    () -> {
                        try (ImageSource source = open()) {
                            refuseEmpty(source);
                            return from(source);
                        }
                    });
        } catch (IOException e) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "cannot read " + file + ": " + e.getMessage(), e);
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

    private ImageSource open() throws IOException {
        if (!file.equals("-")) {
            return ImageSource.open(Path.of(file));
        }
        InputStream input = MirachCommand.contextOf(spec).input();
        return input == System.in
                ? ImageSource.ofStandardInput()
                : ImageSource.ofStream(ImageSource.STANDARD_INPUT, input);
    }

    private int from(ImageSource source) throws IOException, InterruptedException {
        Path named = Path.of(file);
        Optional<Compression> packed =
                format.isPresent()
                        ? format.flatMap(Compression::ofWord)
                        : Compression.ofName(named);
        if (packed.isPresent()) {
            return fromPacked(source, packed.get());
        }
        ImageFormat chosen = ImageFormat.of(format, named);
        return switch (chosen) {
            case BACKUP -> fromBackup(source.bytes(), isDevice(source));
            case RAW -> fromRaw(source);
            default -> fromImage(source, chosen);
        };
    }

    private RawDisk rawDisk(ImageSource source) {
        return new RawDisk(source.name(), source.file());
    }

    private int fromRaw(ImageSource source) throws IOException, InterruptedException {
        boolean asItIs = format.isPresent();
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
                            transferProgress("imported", diskBytes)::at);
                    source.checkUnchanged();
                });
    }

    /** What comes once, and whose end is seen when all was read. */
    private int fromStream(ImageSource source, long sizeBytes, boolean asItIs)
            throws IOException, InterruptedException {
        return into(
                sizeBytes,
                connection -> {
                    RawDisk.Watched in = new RawDisk.Watched(source.bytes());
                    RawImage.read(in, connection.volume(), transferProgress("imported", 0)::at);
                    if (!asItIs) {
                        rawDisk(source).checkEnd(source.beginning(), in.end(), in.sizeBytes());
                    }
                });
    }

    private long givenSizeBytes(String source) {
        return size.map(text -> ByteSize.parse("--size", text))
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
        long sizeBytes =
                size.map(text -> ByteSize.parse("--size", text))
                        .orElseGet(() -> roundedUp(diskBytes));
        if (sizeBytes < diskBytes) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "the disk in %s has %s, more than --size %s"
                                    .formatted(
                                            file,
                                            ByteSize.format(diskBytes),
                                            ByteSize.format(sizeBytes)))
                    .withRemedy("give --size " + roundedUp(diskBytes) + ", or leave it out");
        }
        return sizeBytes;
    }

    private int fromPacked(ImageSource source, Compression packed)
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
                size.isEmpty() && source.file().isPresent()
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
        progress()
                .tell("unpacking " + file + " once to see how large the disk is (or give --size)");
        TransferProgress measuring = transferProgress("unpacked", 0);
        try (Unpacking in = new Unpacking(file, packed, source.bytes())) {
            byte[] some = new byte[1 << 20];
            long bytes = 0;
            for (int length = in.read(some); length >= 0; length = in.read(some)) {
                bytes += length;
                measuring.at(bytes);
            }
            return bytes;
        }
    }

    /** By qemu-img. */
    private int fromImage(ImageSource source, ImageFormat chosen)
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
                    TransferProgress progress = transferProgress("imported", diskBytes);
                    QemuImg.read(
                            image,
                            chosen,
                            connection.volume(),
                            connection.loops(),
                            hundredths -> progress.at((long) (diskBytes / 100.0 * hundredths)));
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
        return Files.exists(path) && BlockDevice.is(path);
    }

    private int fromBackup(InputStream bytes, boolean onDevice)
            throws IOException, InterruptedException {
        if (size.isPresent()) {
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
        BackupTarget target = target(ChosenVolume.lookUp(api.client(), name));
        String from = header.base().get().snapshot();
        if (dryRun) {
            target.checkSnapshotIsFree(header);
            say(
                    "would bring volume %s from %s to %s; nothing is changed (--dry-run)"
                            .formatted(name, from, header.snapshot()));
            return ExitCode.OK.number();
        }
        target.update(stream);
        say(
                "brought volume %s from %s to %s of %s"
                        .formatted(name, from, header.snapshot(), header.volume()));
        return ExitCode.OK.number();
    }

    private void say(String line) {
        spec.commandLine().getOut().println(line);
        spec.commandLine().getOut().flush();
    }

    private BackupTarget target(ChosenVolume volume) {
        return new BackupTarget(volume, progress(), transferProgress("imported", 0), end);
    }

    private Progress progress() {
        return new Progress(spec.commandLine().getErr(), MirachCommand.contextOf(spec).clock());
    }

    private TransferProgress transferProgress(String what, long totalBytes) {
        return new TransferProgress(
                spec.commandLine().getErr(),
                MirachCommand.contextOf(spec).clock(),
                what,
                totalBytes);
    }

    private static long roundedUp(long bytes) {
        long whole = (bytes + Block.BYTES - 1) / Block.BYTES * Block.BYTES;
        return Math.max(Volume.MIN_SIZE_BYTES, whole);
    }

    private interface Filling {
        void fill(VolumeConnection connection) throws IOException, InterruptedException;
    }

    private int into(long sizeBytes, Filling filling) throws IOException, InterruptedException {
        checkSize(sizeBytes);
        if (dryRun) {
            checkNameIsFree();
            say(
                    "would create volume %s of %s and fill it; nothing is changed (--dry-run)"
                            .formatted(name, ByteSize.format(sizeBytes)));
            return ExitCode.OK.number();
        }
        NewVolume volume =
                new NewVolume(
                        api.client(),
                        progress(),
                        spec.commandLine().getErr(),
                        end,
                        name,
                        sizeBytes);
        try {
            try (VolumeConnection connection =
                    VolumeConnection.attached(volume.create(), Attachment.Mode.READ_WRITE)) {
                filling.fill(connection);
            }
            volume.keep();
        } finally {
            volume.removeUnlessKept();
        }
        say("imported %s to volume %s, %s".formatted(file, name, ByteSize.format(sizeBytes)));
        return ExitCode.OK.number();
    }

    private void checkNameIsFree() {
        if (api.client().volumes().stream()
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
