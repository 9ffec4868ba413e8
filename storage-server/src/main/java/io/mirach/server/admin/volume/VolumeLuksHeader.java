package io.mirach.server.admin.volume;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.admin.EncryptionView;
import io.mirach.model.Volume;
import io.mirach.protocol.Json;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.regex.Pattern;

/**
 * Finds a volume's LUKS header and reads its public part, by the On-Disk Format Specifications of
 * LUKS1 and LUKS2 and QEMU's of qcow2. A guest may have written anything there, so only words of a
 * known form are passed on.
 */
final class VolumeLuksHeader {
    /**
     * So much is looked at in one place. It lies in one extent, and is four usual LUKS2 headers.
     */
    static final int PIECE_BYTES = Volume.MIN_EXTENT_BYTES;

    private static final long MAGIC = 0x4c55_4b53_babeL;
    private static final int VERSION_AT = 6;
    private static final int CIPHER_NAME_AT = 8;
    private static final int CIPHER_MODE_AT = 40;
    private static final int NAME_BYTES = 32;
    private static final int UUID_AT = 168;
    private static final int UUID_BYTES = 40;
    private static final int JSON_AT = 4096;

    private static final int QCOW2_MAGIC = 0x5146_49fb;
    private static final int QCOW2_VERSION_AT = 4;
    private static final int QCOW2_METHOD_AT = 32;
    private static final int QCOW2_METHOD_LUKS = 2;
    private static final int QCOW2_V2_BYTES = 72;
    private static final int QCOW2_LENGTH_AT = 100;
    private static final int QCOW2_LUKS_POINTER = 0x0537_be77;
    private static final int QCOW2_MIN_CLUSTER_BYTES = 512;

    private static final Pattern CIPHER = Pattern.compile("[a-z][a-z0-9:(),_-]{0,64}");
    private static final Pattern ID =
            Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    private VolumeLuksHeader() {}

    /**
     * @param pieces gives the {@link #PIECE_BYTES} at a multiple of that, within the volume
     */
    static Optional<EncryptionView.Luks> find(long sizeBytes, LongFunction<ByteBuffer> pieces) {
        ByteBuffer start = pieces.apply(0);
        if (start.getInt(0) != QCOW2_MAGIC) {
            return read(start, false);
        }
        return placeInQcow2(start)
                .filter(at -> at > 0 && at < sizeBytes && at % QCOW2_MIN_CLUSTER_BYTES == 0)
                .flatMap(
                        at -> {
                            int within = (int) (at % PIECE_BYTES);
                            return read(pieces.apply(at - within).position(within).slice(), true);
                        });
    }

    private static Optional<Long> placeInQcow2(ByteBuffer start) {
        if (start.getInt(QCOW2_METHOD_AT) != QCOW2_METHOD_LUKS) {
            return Optional.empty();
        }
        // Each extension has a type, a length, and data that is padded to eight bytes.
        long at =
                start.getInt(QCOW2_VERSION_AT) == 2
                        ? QCOW2_V2_BYTES
                        : unsigned(start, QCOW2_LENGTH_AT);
        while (at + 2 * Long.BYTES <= start.limit() && start.getInt((int) at) != 0) {
            if (start.getInt((int) at) == QCOW2_LUKS_POINTER) {
                return Optional.of(start.getLong((int) at + Long.BYTES));
            }
            at += Long.BYTES + ((unsigned(start, (int) at + Integer.BYTES) + 7) & -8);
        }
        return Optional.empty();
    }

    private static long unsigned(ByteBuffer bytes, int at) {
        return Integer.toUnsignedLong(bytes.getInt(at));
    }

    private static Optional<EncryptionView.Luks> read(ByteBuffer header, boolean inQcow2) {
        int version = header.getShort(VERSION_AT);
        if (header.getLong(0) >>> Short.SIZE != MAGIC || (version != 1 && version != 2)) {
            return Optional.empty();
        }
        String cipher =
                version == 1
                        ? text(header, CIPHER_NAME_AT, NAME_BYTES)
                                + "-"
                                + text(header, CIPHER_MODE_AT, NAME_BYTES)
                        : cipherOf(text(header, JSON_AT, header.limit() - JSON_AT));
        return Optional.of(
                new EncryptionView.Luks(
                        version,
                        inQcow2,
                        Optional.of(cipher).filter(CIPHER.asMatchPredicate()),
                        Optional.of(text(header, UUID_AT, UUID_BYTES))
                                .filter(ID.asMatchPredicate())));
    }

    /** A disk that is being encrypted has several segments, and one of them may be plain. */
    private static String cipherOf(String json) {
        try {
            JsonNode segments = Json.mapper().readTree(json).path("segments");
            return segments.size() == 1
                    ? segments.elements().next().path("encryption").asText()
                    : "";
        } catch (JsonProcessingException damaged) {
            return "";
        }
    }

    /** Up to the first zero. */
    private static String text(ByteBuffer header, int at, int maxBytes) {
        StringBuilder text = new StringBuilder();
        for (int i = at; i < at + maxBytes && header.get(i) != 0; i++) {
            text.append((char) (header.get(i) & 0xff));
        }
        return text.toString();
    }
}
