package io.mirach.nvme;

/**
 * What a host asks for in its first PDU, and gets.
 *
 * @param alignmentBytes of the data in a PDU to the host; a multiple of 4 up to 128
 */
public record Framing(boolean headerDigest, boolean dataDigest, int alignmentBytes) {
    /** Until the host has asked. */
    static final Framing PLAIN = new Framing(false, false, 4);

    int headerDigestBytes() {
        return headerDigest ? Pdu.DIGEST_BYTES : 0;
    }

    int dataDigestBytes() {
        return dataDigest ? Pdu.DIGEST_BYTES : 0;
    }
}
