package io.mirach.nvme;

import io.mirach.protocol.ErrorCode;

/** How a command ends. The only place where Mirach's errors turn into NVMe's. */
public enum Status {
    SUCCESS(0x000, false),
    INVALID_OPCODE(0x001, true),
    INVALID_FIELD(0x002, true),
    INTERNAL_ERROR(0x006, false),
    INVALID_NAMESPACE(0x00b, true),
    SEQUENCE_ERROR(0x00c, false),
    INVALID_DATA_LENGTH(0x00f, true),
    INVALID_DESCRIPTOR(0x011, true),
    HOST_ID_FORMAT(0x018, true),
    WRITE_PROTECTED(0x020, true),
    TRANSIENT_TRANSPORT_ERROR(0x022, false),
    OUT_OF_RANGE(0x080, true),
    CAPACITY_EXCEEDED(0x081, true),
    RESERVATION_CONFLICT(0x083, true),
    TOO_MANY_EVENT_REQUESTS(0x105, true),
    FEATURE_NOT_SAVEABLE(0x10d, true),
    FEATURE_NOT_CHANGEABLE(0x10e, true),
    INCOMPATIBLE_FORMAT(0x180, false),
    INVALID_CONNECT(0x182, false),
    /** Linux 6.12 removes the disk at this, so only the meta leader's word leads to it. */
    NO_SUCH_SUBSYSTEM(0x182, true),
    INVALID_HOST(0x184, false),
    AUTHENTICATION_REQUIRED(0x191, false),
    WRITE_FAULT(0x280, false),
    READ_ERROR(0x281, false),
    /** The host repeats the command, on another path if it has one. */
    PATH_ERROR(0x300, false),
    /** The same, and it reads the state of this path again. */
    INACCESSIBLE(0x302, false);

    private static final int DO_NOT_RETRY = 0x4000;

    /** As it stands in a completion, above the phase bit. */
    final int field;

    Status(int typeAndCode, boolean isFinal) {
        this.field = (typeAndCode | (isFinal ? DO_NOT_RETRY : 0)) << 1;
    }

    static Status of(ErrorCode code, boolean changes) {
        return switch (code) {
            case OK -> SUCCESS;
            case NO_SPACE -> CAPACITY_EXCEEDED;
            case OUT_OF_RANGE -> OUT_OF_RANGE;
            case RESERVATION_CONFLICT -> RESERVATION_CONFLICT;
            case UNSUPPORTED_VERSION -> INVALID_OPCODE;
            case INVALID_ARGUMENT -> INVALID_FIELD;
            case READ_ONLY -> WRITE_PROTECTED;
            case CHECKSUM_MISMATCH, DAMAGED_BLOCK, BLOCK_LOST -> changes ? WRITE_FAULT : READ_ERROR;
            case FENCED, NOT_ATTACHED, FORBIDDEN, UNAUTHENTICATED, NO_SUCH_VOLUME -> INACCESSIBLE;
            default -> code.handling() == ErrorCode.Handling.FAIL ? INTERNAL_ERROR : PATH_ERROR;
        };
    }
}
