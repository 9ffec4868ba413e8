package io.mirach.transfer;

import io.mirach.model.ShellWord;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What people take for the plain bytes of a disk, and is not. Recognised to be refused, never to
 * choose a format: a guest decides what its disk begins with.
 */
enum Content {
    QCOW("a qcow image of version 1", Way.CONVERT, "qcow", at(0, "51 46 49 fb 00 00 00 01")),
    QCOW2("a qcow2 image", Way.FORMAT, "qcow2", at(0, "51 46 49 fb")),
    VMDK("a VMDK image", Way.FORMAT, "vmdk", at(0, "KDMV")),
    VMDK_OF_ESX("a part of a VMDK image of VMware ESX", Way.CONVERT, "vmdk", at(0, "COWD")),
    VMDK_DESCRIPTOR(
            "a VMDK descriptor, which only names the files that hold the disk",
            Way.CONVERT,
            "vmdk",
            at(0, "# Disk DescriptorFile")),
    VHDX("a VHDX image", Way.FORMAT, "vhdx", at(0, "vhdxfile")),
    VHD("a VHD image", Way.FORMAT, "vhd", at(0, "conectix"), atEnd(512, "conectix")),
    VDI("a VDI image", Way.FORMAT, "vdi", at(64, "7f 10 da be")),
    QED("a QED image", Way.FORMAT, "qed", at(0, "51 45 44 00")),
    PARALLELS(
            "a Parallels image",
            Way.CONVERT,
            "parallels",
            at(0, "WithoutFreeSpace"),
            at(0, "WithouFreSpacExt")),
    BOCHS("a Bochs image", Way.CONVERT, "bochs", at(0, "Bochs Virtual HD Image")),
    DMG("a macOS disk image (DMG)", Way.CONVERT, "dmg", atEnd(512, "koly")),
    BACKUP("a backup of a volume", Way.FORMAT, "backup", at(0, "MIRACHBK")),

    GZIP("compressed by gzip", Way.FORMAT, "gzip", at(0, "1f 8b 08"), at(0, "1f 9d 90")),
    XZ("compressed by xz", Way.FORMAT, "xz", at(0, "fd 37 7a 58 5a 00")),
    // Some writers begin with a frame to be skipped, of any of 16 marks; those in use are these.
    ZSTD(
            "compressed by zstd",
            Way.FORMAT,
            "zstd",
            at(0, "28 b5 2f fd"),
            at(0, "50 2a 4d 18"),
            at(0, "5e 2a 4d 18"),
            at(0, "5d 2a 4d 18")),
    BZIP2(
            "compressed by bzip2",
            Way.FORMAT,
            "bzip2",
            at(4, "31 41 59 26 53 59"),
            at(4, "17 72 45 38 50 90")),
    LZ4("compressed by lz4", Way.FORMAT, "lz4", at(0, "04 22 4d 18"), at(0, "02 21 4c 18")),
    LZIP("compressed by lzip", Way.FORMAT, "lzip", at(0, "4c 5a 49 50 01")),
    LZOP("compressed by lzop", Way.FORMAT, "lzop", at(0, "89 4c 5a 4f 00 0d 0a 1a 0a")),
    LZMA("compressed by lzma", Way.FORMAT, "xz", at(0, "5d 00 00 80 00 ff ff ff ff ff ff ff ff")),

    TAR("a tar archive", Way.UNPACK, "tar -xf", at(257, "ustar")),
    ZIP("a zip archive", Way.UNPACK, "unzip", at(0, "50 4b 03 04")),
    SEVEN_ZIP("a 7z archive", Way.UNPACK, "7z x", at(0, "37 7a bc af 27 1c")),
    RAR("a RAR archive", Way.UNPACK, "unrar x", at(0, "52 61 72 21 1a 07")),
    CPIO("a cpio archive", Way.UNPACK, "cpio -id -F", at(0, "070701"), at(0, "070702")),
    VMA("a backup of Proxmox VE", Way.UNPACK, "vma extract", at(0, "56 4d 41 00")),
    EWF("a forensic image (EWF)", Way.UNPACK, "ewfexport", at(0, "45 56 46 09 0d 0a ff 00")),
    SIMG("a sparse image of Android", Way.UNPACK, "simg2img", at(0, "3a ff 26 ed")),
    PARTCLONE(
            "an image of partclone",
            Way.UNPACK,
            "partclone.restore -C -s",
            at(0, "partclone-image")),
    WIM("a Windows image (WIM)", Way.UNPACK, "wimapply", at(0, "4d 53 57 49 4d 00 00 00")),
    RBD(
            "an export of Ceph RBD in its own format",
            Way.NONE,
            "",
            at(0, "rbd diff v"),
            at(0, "rbd image v")),

    HTML(
            "a web page, perhaps an error message",
            Way.NONE,
            "",
            text("<!doctype html"),
            text("<html")),
    XML("an XML file", Way.NONE, "", text("<?xml")),
    GIT_LFS(
            "a reference of Git LFS, not the file itself",
            Way.NONE,
            "",
            text("version https://git-lfs"));

    /** How to come to something that can be imported. */
    private enum Way {
        /** By {@code --format}, with this word. */
        FORMAT,
        /** By qemu-img, with this driver. */
        CONVERT,
        /** By this command. */
        UNPACK,
        NONE
    }

    /**
     * @param offset negative: from the end
     */
    private record Mark(int offset, byte[] bytes, boolean anyCase) {
        boolean isIn(byte[] beginning, byte[] end) {
            byte[] in = offset < 0 ? end : beginning;
            int from = offset < 0 ? end.length + offset : offset;
            if (from < 0 || in.length < from + bytes.length) {
                return false;
            }
            byte[] found = Arrays.copyOfRange(in, from, from + bytes.length);
            return Arrays.equals(bytes, found)
                    || anyCase
                            && new String(found, StandardCharsets.ISO_8859_1)
                                    .toLowerCase(Locale.ROOT)
                                    .equals(new String(bytes, StandardCharsets.ISO_8859_1));
        }
    }

    private final String words;
    private final Way way;
    private final String with;
    private final List<Mark> marks;

    Content(String words, Way way, String with, Mark... marks) {
        this.words = words;
        this.way = way;
        this.with = with;
        this.marks = List.of(marks);
    }

    /** Bytes in hexadecimal with spaces between, else text. */
    private static Mark at(int offset, String mark) {
        byte[] bytes =
                mark.matches("[0-9a-f]{2}( [0-9a-f]{2})+")
                        ? HexFormat.ofDelimiter(" ").parseHex(mark)
                        : mark.getBytes(StandardCharsets.US_ASCII);
        return new Mark(offset, bytes, false);
    }

    private static Mark atEnd(int before, String mark) {
        return at(-before, mark);
    }

    private static Mark text(String lowerCase) {
        return new Mark(0, lowerCase.getBytes(StandardCharsets.US_ASCII), true);
    }

    /** {@code a qcow2 image}. */
    String words() {
        return words;
    }

    /**
     * Looks for marks.
     *
     * @param beginning of a file
     * @param end its last bytes; empty if they are not known
     */
    static Optional<Content> in(byte[] beginning, byte[] end) {
        return Stream.of(values())
                .filter(c -> c.marks.stream().anyMatch(mark -> mark.isIn(beginning, end)))
                .findFirst();
    }

    /** Whether the last bytes of a file have its mark. */
    boolean isAtEndOf(byte[] end) {
        return marks.stream().anyMatch(mark -> mark.offset() < 0 && mark.isIn(new byte[0], end));
    }

    /** What {@code --format} reads it; empty if none does. */
    Optional<String> format() {
        return way == Way.FORMAT ? Optional.of(with) : Optional.empty();
    }

    /**
     * How to come to something that can be imported; ends with a command where there is one.
     *
     * @param file what is to be imported; empty if there is only a stream
     */
    String remedy(Optional<Path> file) {
        if (way == Way.FORMAT) {
            return "say which it is: --format " + with;
        }
        if (file.isEmpty()) {
            return "write it to a file, and import that";
        }
        return switch (way) {
            case CONVERT -> QemuImg.toConvert(file.get(), with);
            case UNPACK ->
                    "unpack it, and import the disk: " + with + " " + ShellWord.of(file.get());
            case FORMAT, NONE -> "get the disk itself, and import that";
        };
    }
}
