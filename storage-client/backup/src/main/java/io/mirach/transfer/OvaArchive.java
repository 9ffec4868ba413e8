package io.mirach.transfer;

import static java.nio.ByteOrder.BIG_ENDIAN;

import io.mirach.model.ShellWord;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A virtual machine as one file (OVA): a tar archive, whose disks are VMDK images. They are read
 * where they lie.
 */
final class OvaArchive {
    private static final int RECORD_BYTES = 512;

    private record Member(String name, ImagePart content) {
        /** Also by its mark: the archive may keep a long name elsewhere. */
        boolean isDisk() throws IOException {
            ByteBuffer beginning = content.read(0, 4, BIG_ENDIAN);
            return name.toLowerCase(Locale.ROOT).contains(".vmdk")
                    || Content.in(beginning.array(), new byte[0])
                            .filter(Content.VMDK::equals)
                            .isPresent();
        }
    }

    private OvaArchive() {}

    /** The disk, if there is just one. */
    static ImagePart disk(ImageSource source) throws IOException {
        List<Member> disks = new ArrayList<>();
        for (Member member : members(source)) {
            if (member.isDisk()) {
                disks.add(member);
            }
        }
        if (disks.size() != 1) {
            List<String> names = disks.stream().map(Member::name).toList();
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            disks.isEmpty()
                                    ? source.name() + " has no VMDK image in it"
                                    : source.name() + " has several disks: " + names)
                    .withRemedy(
                            "unpack it, and import each disk as a volume of its own: tar -xf "
                                    + ShellWord.of(source.file().orElseThrow()));
        }
        return disks.get(0).content();
    }

    private static List<Member> members(ImageSource source) throws IOException {
        List<Member> members = new ArrayList<>();
        ImagePart archive = ImagePart.allOf(source);
        long at = 0;
        while (true) {
            ByteBuffer header = archive.read(at, RECORD_BYTES, BIG_ENDIAN);
            if (header.capacity() == 0) {
                throw damaged(source, "it has no end");
            }
            if (header.get(0) == 0) {
                return members;
            }
            at += RECORD_BYTES;
            long sizeBytes = size(header);
            if (sizeBytes < 0 || sizeBytes > archive.sizeBytes() - at) {
                throw damaged(source, text(header, 0, 100) + " is not all there");
            }
            // An empty flag is how old archives mark a file.
            byte type = header.get(156);
            if (type == '0' || type == 0) {
                members.add(new Member(text(header, 0, 100), new ImagePart(source, at, sizeBytes)));
            }
            at += (sizeBytes + RECORD_BYTES - 1) / RECORD_BYTES * RECORD_BYTES;
        }
    }

    private static MirachException damaged(ImageSource source, String why) {
        return new MirachException(
                        ErrorCode.MALFORMED, source.name() + " is damaged or cut short: " + why)
                .withRemedy("get the file again, and compare its checksum");
    }

    /** Octal digits, or a binary number from 8 GiB on; negative if it is neither. */
    private static long size(ByteBuffer header) {
        if (header.get(124) < 0) {
            return header.getLong(128);
        }
        String digits = text(header, 124, 12).strip();
        return digits.matches("[0-7]+") ? Long.parseLong(digits, 8) : -1;
    }

    private static String text(ByteBuffer header, int from, int lengthBytes) {
        int length = 0;
        while (length < lengthBytes && header.get(from + length) != 0) {
            length++;
        }
        return StandardCharsets.UTF_8.decode(header.slice(from, length)).toString();
    }
}
