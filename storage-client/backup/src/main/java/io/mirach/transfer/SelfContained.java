package io.mirach.transfer;

import static java.nio.ByteOrder.BIG_ENDIAN;
import static java.nio.ByteOrder.LITTLE_ENDIAN;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Refuses an image that is not all of its disk, before qemu-img opens it: one that names other
 * files, since whoever made it may have no right to them, and one that needs a parent which
 * qemu-img would take for zeroes. Offsets are from the formats' specifications.
 */
final class SelfContained {
    private static final int MAX_VMDK_DESCRIPTOR_BYTES = 1 << 20;
    private static final int VHD_DIFFERENCING = 4;
    private static final int VDI_DIFFERENCING = 4;

    private static final long VHDX_REGIONS = 192 << 10;
    private static final int VHDX_TABLE_BYTES = 64 << 10;
    private static final String VHDX_METADATA = "06a27c8b90479a4bb8fe575f050f886e";
    private static final String VHDX_FILE_PARAMETERS = "3767a1ca36fa434db3b633f0aa44e76b";

    private final ImagePart image;

    private SelfContained(ImagePart image) {
        this.image = image;
    }

    /** The image must have the format's mark already. */
    static void check(ImagePart image, ImageFormat format) throws IOException {
        SelfContained check = new SelfContained(image);
        switch (format) {
            case QCOW2 -> check.qcow2();
            case QED -> check.qed();
            case VMDK, OVA -> check.vmdk();
            case VHD -> check.vhd();
            case VHDX -> check.vhdx();
            case VDI -> check.vdi();
            case RAW, BACKUP -> {}
        }
    }

    private MirachException partial(String why) {
        return new MirachException(
                ErrorCode.INVALID_ARGUMENT, image.source().name() + " is not a whole disk: " + why);
    }

    /** Needs a file that qemu-img can find. */
    private MirachException namesOthers(String why, ImageFormat format) {
        return partial(why)
                .withRemedy(
                        QemuImg.toConvert(image.source().file().orElseThrow(), format.driver()));
    }

    /** Needs a parent that qemu-img takes for zeroes. */
    private MirachException differencing() {
        return partial("it is a differencing disk, and needs its parent")
                .withRemedy("merge it with its parent where it comes from, and import the result");
    }

    private ByteBuffer header(int lengthBytes, ByteOrder order) throws IOException {
        return need(0, lengthBytes, order);
    }

    private ByteBuffer need(long at, int lengthBytes, ByteOrder order) throws IOException {
        ByteBuffer bytes = image.read(at, lengthBytes, order);
        if (bytes.capacity() < lengthBytes) {
            throw image.damaged("it ends in its own description");
        }
        return bytes;
    }

    private void qcow2() throws IOException {
        ByteBuffer header = header(80, BIG_ENDIAN);
        if (header.getLong(8) != 0) {
            throw namesOthers("it has a backing file", ImageFormat.QCOW2);
        }
        boolean hasFeatures = header.getInt(4) >= 3;
        if (hasFeatures && (header.getLong(72) & 0x4) != 0) {
            throw namesOthers("its data is in another file", ImageFormat.QCOW2);
        }
        new Qcow2Tables(image).checkWhole();
    }

    private void qed() throws IOException {
        if ((header(64, LITTLE_ENDIAN).getLong(16) & 0x1) != 0) {
            throw namesOthers("it has a backing file", ImageFormat.QED);
        }
    }

    /** Whole is only what names itself as the one extent. */
    private void vmdk() throws IOException {
        ByteBuffer header = header(512, LITTLE_ENDIAN);
        if (!Content.in(header.array(), new byte[0]).equals(Optional.of(Content.VMDK))) {
            // Within an archive nobody has looked yet; as text it could name any file.
            throw partial("it has no VMDK image with data in it");
        }
        long capacity = header.getLong(12);
        long descriptorAt = header.getLong(28) * 512;
        long descriptorBytes = header.getLong(36) * 512;
        if (descriptorAt == 0 || descriptorBytes == 0) {
            throw partial(
                    "it is one of several extents; another file says how they belong together");
        }
        if (descriptorBytes < 0 || descriptorBytes > MAX_VMDK_DESCRIPTOR_BYTES) {
            throw image.damaged("its descriptor has " + descriptorBytes + " bytes");
        }
        String descriptor =
                StandardCharsets.ISO_8859_1
                        .decode(need(descriptorAt, (int) descriptorBytes, LITTLE_ENDIAN))
                        .toString()
                        .toLowerCase(Locale.ROOT);
        List<String> lines = descriptor.lines().map(line -> line.strip().replace(" ", "")).toList();
        boolean alone =
                lines.stream()
                        .anyMatch(
                                line ->
                                        line.startsWith("createtype=\"monolithicsparse")
                                                || line.startsWith("createtype=\"streamoptimized"));
        // Without a capacity qemu-img goes by the extents that the descriptor names.
        if (capacity <= 0 || !alone) {
            throw namesOthers("other files hold its data", ImageFormat.VMDK);
        }
        if (descriptor.contains("parentfilenamehint")
                || lines.stream()
                        .anyMatch(
                                line ->
                                        line.startsWith("parentcid=")
                                                && !line.startsWith("parentcid=ffffffff"))) {
            throw namesOthers("it is a snapshot, and needs what it was taken of", ImageFormat.VMDK);
        }
    }

    private void vhd() throws IOException {
        ByteBuffer footer = need(image.sizeBytes() - 512, 512, BIG_ENDIAN);
        if (!Content.VHD.isAtEndOf(footer.array())) {
            throw image.damaged("a VHD image ends with a description of itself, and this does not");
        }
        if (footer.getInt(60) == VHD_DIFFERENCING) {
            throw differencing();
        }
    }

    private void vdi() throws IOException {
        ByteBuffer header = header(512, LITTLE_ENDIAN);
        boolean linked = header.getLong(440) != 0 || header.getLong(448) != 0;
        if (header.getInt(76) == VDI_DIFFERENCING || linked) {
            throw differencing();
        }
        long dataAt = header.getInt(344) & 0xffffffffL;
        long blockBytes = (header.getInt(376) & 0xffffffffL) + (header.getInt(380) & 0xffffffffL);
        long blocks = header.getInt(388) & 0xffffffffL;
        if (dataAt + blocks * blockBytes > image.sizeBytes()) {
            throw image.damaged("it says that it has " + blocks + " blocks, and has fewer");
        }
    }

    private void vhdx() throws IOException {
        if (image.sizeBytes() % 512 != 0) {
            // qemu-img checks its blocks against a size that is rounded up.
            throw image.damaged("it ends within a sector");
        }
        // A table of regions leads to that of the metadata, and that to the parameters.
        ByteBuffer regions = need(VHDX_REGIONS, VHDX_TABLE_BYTES, LITTLE_ENDIAN);
        long metadata = regions.getLong(entry(regions, 16, regions.getInt(8), VHDX_METADATA) + 16);
        ByteBuffer items = need(metadata, VHDX_TABLE_BYTES, LITTLE_ENDIAN);
        int item = entry(items, 32, items.getShort(10), VHDX_FILE_PARAMETERS);
        long parameters = metadata + (items.getInt(item + 16) & 0xffffffffL);
        if ((need(parameters, 8, LITTLE_ENDIAN).getInt(4) & 0x2) != 0) {
            throw differencing();
        }
    }

    /** Where the entry of 32 bytes begins that has this identifier. */
    private int entry(ByteBuffer table, int headerBytes, int count, String identifier) {
        byte[] wanted = HexFormat.of().parseHex(identifier);
        for (int i = 0; i < count && headerBytes + 32 * (i + 1) <= table.capacity(); i++) {
            int at = headerBytes + 32 * i;
            if (table.slice(at, wanted.length).equals(ByteBuffer.wrap(wanted))) {
                return at;
            }
        }
        throw image.damaged("a part of its description is missing");
    }
}
