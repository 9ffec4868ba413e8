package io.mirach.transfer;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How a file holds a disk. It is chosen by who runs the command or by the file's name, never by
 * what is in the file: a guest decides what a raw image begins with, and could have other files of
 * the host read in the name of a format.
 */
enum ImageFormat {
    RAW("raw", "raw", List.of("raw", "img")),
    QCOW2("qcow2", "qcow2", List.of("qcow2")),
    VMDK("vmdk", "vmdk", List.of("vmdk")),
    VHDX("vhdx", "vhdx", List.of("vhdx", "avhdx")),
    VHD("vhd", "vpc", List.of("vhd", "avhd", "vpc")),
    VDI("vdi", "vdi", List.of("vdi")),
    QED("qed", "qed", List.of("qed")),
    /** A tar archive with a VMDK image in it; is only read. */
    OVA("ova", "vmdk", List.of("ova")),
    /** See {@link BackupStream}. */
    BACKUP("backup", "", List.of("mbk"));

    /** VMware's name for the plain bytes beside a descriptor. */
    private static final String FLAT_VMDK = "-flat.vmdk";

    private final String word;
    private final String driver;
    private final List<String> suffixes;

    ImageFormat(String word, String driver, List<String> suffixes) {
        this.word = word;
        this.driver = driver;
        this.suffixes = suffixes;
    }

    /** As users write it. */
    String word() {
        return word;
    }

    /** As qemu-img calls it. */
    String driver() {
        return driver;
    }

    /** What the option says, else what the file's name says, else raw. */
    static ImageFormat of(Optional<String> option, Path file) {
        if (option.isPresent()) {
            return ofWord(option.get())
                    .orElseThrow(
                            () ->
                                    new MirachException(
                                                    ErrorCode.INVALID_ARGUMENT,
                                                    "unknown format '" + option.get() + "'")
                                            .withRemedy("--format is one of " + words()));
        }
        String name = String.valueOf(file.getFileName()).toLowerCase(Locale.ROOT);
        if (name.endsWith(FLAT_VMDK)) {
            return RAW;
        }
        return Stream.of(values())
                .filter(f -> f.suffixes.stream().anyMatch(s -> name.endsWith("." + s)))
                .findFirst()
                .orElse(RAW);
    }

    /** By its own word or that of qemu-img. */
    static Optional<ImageFormat> ofWord(String word) {
        String lower = word.toLowerCase(Locale.ROOT);
        return Stream.of(values())
                .filter(f -> f.word.equals(lower) || f != OVA && f.driver.equals(lower))
                .findFirst();
    }

    /** {@code raw, qcow2, ...}. */
    static String words() {
        return Stream.of(values()).map(ImageFormat::word).collect(Collectors.joining(", "));
    }
}
