package io.mirach.transfer;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.mirach.model.Block;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/**
 * A volume, or what changed of it since a snapshot, as a stream. Numbers are big-endian.
 *
 * <pre>
 * 8 bytes "MIRACHBK", u32 version (1)
 * u32 n, n bytes: {@link BackupHeader} in JSON, u32 CRC32C of these n bytes
 * records, ascending and disjoint:
 *   u8 1: data:   u64 offset, u32 length, the bytes
 *   u8 2: zeroes: u64 offset, u32 length
 *   u8 3: end:    32 bytes: the digest of what the volume holds now; the last record
 *   each followed by the CRC32C of all that is in it
 * </pre>
 *
 * Offsets and lengths are of whole blocks, a record has at most 1 MiB. A record is checked before
 * anything of it is used. Any change of this format gets another version.
 */
final class BackupStream {
    static final byte[] MAGIC = "MIRACHBK".getBytes(StandardCharsets.US_ASCII);
    static final int MAX_RECORD_BYTES = 1 << 20;

    private static final int VERSION = 1;
    private static final int MAX_HEADER_BYTES = 64 << 10;
    private static final int DATA = 1;
    private static final int ZEROES = 2;
    private static final int END = 3;
    private static final int DIGEST_BYTES = 32;

    private BackupStream() {}

    /** Writes a stream. Confined to one thread. */
    static final class Writer implements Difference.Sink {
        private final WritableByteChannel out;
        private final ByteBuffer buffer = ByteBuffer.allocate(MAX_RECORD_BYTES + 64);
        private long bytes;

        Writer(WritableByteChannel out, BackupHeader header) throws IOException {
            this.out = out;
            byte[] json;
            try {
                json = Json.mapper().writeValueAsBytes(header);
            } catch (JsonProcessingException e) {
                throw new IllegalStateException("cannot write " + header, e);
            }
            buffer.put(MAGIC).putInt(VERSION).putInt(json.length).put(json);
            buffer.putInt(crc(json, 0, json.length));
            send();
        }

        @Override
        public void data(long offsetBytes, byte[] from, int start, int lengthBytes)
                throws IOException {
            buffer.put((byte) DATA).putLong(offsetBytes).putInt(lengthBytes);
            buffer.put(from, start, lengthBytes);
            end();
        }

        @Override
        public void zeroes(long offsetBytes, int lengthBytes) throws IOException {
            buffer.put((byte) ZEROES).putLong(offsetBytes).putInt(lengthBytes);
            end();
        }

        /** The last record. */
        void end(ContentDigest digest) throws IOException {
            buffer.put((byte) END).put(HexFormat.of().parseHex(digest.toString()));
            end();
        }

        private void end() throws IOException {
            buffer.putInt(crc(buffer.array(), 0, buffer.position()));
            send();
        }

        private void send() throws IOException {
            buffer.flip();
            bytes += buffer.remaining();
            while (buffer.hasRemaining()) {
                out.write(buffer);
            }
            buffer.clear();
        }

        long bytes() {
            return bytes;
        }
    }

    /** Reads a stream. Fails with MALFORMED or UNSUPPORTED_VERSION. Confined to one thread. */
    static final class Reader {
        private final DataInputStream in;
        private final BackupHeader header;
        private final byte[] record = new byte[1 + 8 + 4 + MAX_RECORD_BYTES];
        private final boolean onDevice;
        private long position;
        private long readBytes;

        /**
         * @param onDevice whether it lies on a block device, which has its old content after the
         *     end
         */
        Reader(InputStream in, boolean onDevice) throws IOException {
            this.onDevice = onDevice;
            this.in = new DataInputStream(in);
            this.header = readHeader();
        }

        private BackupHeader readHeader() throws IOException {
            try {
                byte[] magic = in.readNBytes(MAGIC.length);
                if (!Arrays.equals(magic, MAGIC)) {
                    throw malformed("it is not a backup of Mirach");
                }
                int version = in.readInt();
                if (version != VERSION) {
                    throw new MirachException(
                                    ErrorCode.UNSUPPORTED_VERSION,
                                    "the backup has version " + version + "; this is " + VERSION)
                            .withRemedy("import it with a newer release");
                }
                int length = in.readInt();
                if (length < 0 || length > MAX_HEADER_BYTES) {
                    throw malformed("its header is damaged");
                }
                byte[] json = new byte[length];
                in.readFully(json);
                if (in.readInt() != crc(json, 0, length)) {
                    throw malformed("its header is damaged");
                }
                readBytes = MAGIC.length + 3L * Integer.BYTES + length;
                return Json.mapper().readValue(json, BackupHeader.class);
            } catch (JsonProcessingException e) {
                throw malformed("its header cannot be read: " + e.getOriginalMessage());
            } catch (EOFException e) {
                throw malformed("it ends in its header");
            }
        }

        BackupHeader header() {
            return header;
        }

        /**
         * Reads the next record to the sink.
         *
         * @return the digest, with the last one; else null
         */
        String next(Difference.Sink sink) throws IOException, InterruptedException {
            try {
                int type = in.readUnsignedByte();
                record[0] = (byte) type;
                if (type == END) {
                    in.readFully(record, 1, DIGEST_BYTES);
                    check(1 + DIGEST_BYTES);
                    checkNothingFollows();
                    return HexFormat.of().formatHex(record, 1, 1 + DIGEST_BYTES);
                }
                if (type != DATA && type != ZEROES) {
                    throw malformed("a record of type " + type);
                }
                in.readFully(record, 1, 12);
                ByteBuffer fields = ByteBuffer.wrap(record, 1, 12);
                long offset = fields.getLong();
                int length = fields.getInt();
                if (offset < position
                        || length <= 0
                        || length > MAX_RECORD_BYTES
                        || !Block.isAligned(offset)
                        || !Block.isAligned(length)
                        || offset > header.sizeBytes() - length) {
                    throw malformed("a record of " + length + " bytes at " + offset);
                }
                int dataBytes = type == DATA ? length : 0;
                in.readFully(record, 13, dataBytes);
                check(13 + dataBytes);
                position = offset + length;
                if (type == DATA) {
                    sink.data(offset, record, 13, length);
                } else {
                    sink.zeroes(offset, length);
                }
                return null;
            } catch (EOFException e) {
                throw malformed("it ends before its last record");
            }
        }

        /** But for zeroes, with which tapes and {@code dd conv=sync} fill their last block. */
        private void checkNothingFollows() throws IOException {
            byte[] rest = in.readNBytes(MAGIC.length);
            if (Arrays.equals(rest, MAGIC)) {
                throw new MirachException(
                                ErrorCode.MALFORMED,
                                "another backup follows the first " + readBytes + " bytes")
                        .withRemedy("import each backup by a command of its own, in their order");
            }
            for (; !onDevice && rest.length > 0; rest = in.readNBytes(MAX_RECORD_BYTES)) {
                if (!Arrays.equals(rest, new byte[rest.length])) {
                    throw new MirachException(
                                    ErrorCode.MALFORMED,
                                    "other data follows the backup's " + readBytes + " bytes")
                            .withRemedy("if it is of no use, cut it off: head -c " + readBytes);
                }
            }
        }

        private void check(int length) throws IOException {
            readBytes += length + Integer.BYTES;
            if (in.readInt() != crc(record, 0, length)) {
                throw malformed("a record is damaged");
            }
        }
    }

    private static int crc(byte[] bytes, int from, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, from, length);
        return (int) crc.getValue();
    }

    private static MirachException malformed(String why) {
        return new MirachException(ErrorCode.MALFORMED, "the backup is not whole: " + why);
    }
}
