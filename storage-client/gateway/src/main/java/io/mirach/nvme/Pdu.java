package io.mirach.nvme;

/** The numbers of NVMe/TCP's protocol data units. All fields are little-endian. */
final class Pdu {
    static final int IC_REQUEST = 0x00;
    static final int IC_RESPONSE = 0x01;
    static final int HOST_TERMINATION = 0x02;
    static final int CONTROLLER_TERMINATION = 0x03;
    static final int COMMAND = 0x04;
    static final int RESPONSE = 0x05;
    static final int HOST_DATA = 0x06;
    static final int CONTROLLER_DATA = 0x07;
    static final int READY_TO_TRANSFER = 0x09;

    static final int HAS_HEADER_DIGEST = 1;
    static final int HAS_DATA_DIGEST = 2;
    static final int LAST = 4;

    // Where the fields of every header are.
    static final int TYPE_AT = 0;
    static final int FLAGS_AT = 1;
    static final int HEADER_LENGTH_AT = 2;
    static final int DATA_OFFSET_AT = 3;
    static final int LENGTH_AT = 4;

    static final int COMMON_BYTES = 8;
    static final int SHORT_HEADER_BYTES = 24;
    static final int COMMAND_HEADER_BYTES = 72;
    static final int IC_BYTES = 128;
    static final int DIGEST_BYTES = 4;

    /** Data inside a command. */
    static final int MAX_INLINE_BYTES = 16 << 10;

    /** Data of one command, and so of one PDU. */
    static final int MAX_TRANSFER_BYTES = 1 << 20;

    private Pdu() {}
}
