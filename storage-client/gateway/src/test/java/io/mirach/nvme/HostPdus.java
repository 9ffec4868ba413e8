package io.mirach.nvme;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/** What a host sends, written without the target's constants. */
record HostPdus(boolean headerDigest, boolean dataDigest) {
    static ByteBuffer bytes(int length) {
        return ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
    }

    static int digest(byte[] bytes, int index, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, index, length);
        return (int) crc.getValue();
    }

    /**
     * @param dwords from the tenth on
     */
    static ByteBuffer entry(int opcode, int id, int namespace, int dataBytes, int... dwords) {
        ByteBuffer entry =
                bytes(64).put(0, (byte) opcode).put(1, (byte) 0x40).putShort(2, (short) id);
        entry.putInt(4, namespace).putInt(32, dataBytes).put(39, (byte) 0x5a);
        for (int i = 0; i < dwords.length; i++) {
            entry.putInt(40 + 4 * i, dwords[i]);
        }
        return entry;
    }

    static ByteBuffer io(int opcode, int id, long sector, int lengthBytes) {
        return entry(
                opcode,
                id,
                1,
                opcode == 8 ? 0 : lengthBytes,
                (int) sector,
                (int) (sector >>> 32),
                lengthBytes / 512 - 1);
    }

    static ByteBuffer log(int page, int id, int lengthBytes) {
        int dwords = lengthBytes / 4 - 1;
        return entry(0x02, id, 0, lengthBytes, page | (dwords << 16), dwords >>> 16);
    }

    byte[] initialize() {
        return bytes(128)
                .put(2, (byte) 128)
                .putInt(4, 128)
                .put(11, (byte) ((headerDigest ? 1 : 0) | (dataDigest ? 2 : 0)))
                .array();
    }

    byte[] command(ByteBuffer entry, byte[] data) {
        if (data.length > 0) {
            entry.put(39, (byte) 0x01);
        }
        return pdu(4, 0, entry.array(), 0, data);
    }

    byte[] data(int id, int tag, int offset, boolean last, byte[] data) {
        return data(id, tag, offset, last, 0, data);
    }

    byte[] data(int id, int tag, int offset, boolean last, int paddingBytes, byte[] data) {
        ByteBuffer fields =
                bytes(16)
                        .putShort((short) id)
                        .putShort((short) tag)
                        .putInt(offset)
                        .putInt(data.length);
        return pdu(6, last ? 4 : 0, fields.array(), paddingBytes, data);
    }

    private byte[] pdu(int type, int flags, byte[] fields, int paddingBytes, byte[] data) {
        int headerBytes = 8 + fields.length;
        int start = headerBytes + (headerDigest ? 4 : 0) + paddingBytes;
        boolean digested = dataDigest && data.length > 0;
        ByteBuffer pdu = bytes(start + data.length + (digested ? 4 : 0));
        pdu.put((byte) type).put((byte) (flags | (headerDigest ? 1 : 0) | (digested ? 2 : 0)));
        pdu.put((byte) headerBytes)
                .put((byte) (data.length > 0 ? start : 0))
                .putInt(pdu.capacity())
                .put(fields);
        if (headerDigest) {
            pdu.putInt(digest(pdu.array(), 0, headerBytes));
        }
        pdu.position(start).put(data);
        if (digested) {
            pdu.putInt(digest(data, 0, data.length));
        }
        return pdu.array();
    }
}
