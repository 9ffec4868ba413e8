package io.mirach.nbd;

import io.mirach.protocol.ErrorCode;

/**
 * The error values of the protocol's transmission phase. The only place where Mirach's errors turn
 * into them.
 */
enum NbdErrno {
    OK(0),
    EPERM(1),
    EIO(5),
    EINVAL(22),
    ENOSPC(28),
    EOVERFLOW(75),
    ENOTSUP(95),
    ESHUTDOWN(108);

    private final int number;

    NbdErrno(int number) {
        this.number = number;
    }

    int number() {
        return number;
    }

    /** The errno for the failure of a request of that type ({@code CMD_...}). */
    static NbdErrno of(ErrorCode code, int commandType) {
        return switch (code) {
            case OK -> OK;
            // It is gone for good; the protocol tells the client to disconnect.
            case FENCED, NOT_ATTACHED -> ESHUTDOWN;
            // It may be the one that blocks are compared with: then the export goes on.
            case NO_SUCH_SNAPSHOT -> commandType == NbdProtocol.CMD_BLOCK_STATUS ? EIO : ESHUTDOWN;
            case NO_SPACE -> ENOSPC;
            case OUT_OF_RANGE -> outOfRange(commandType);
            case READ_ONLY -> EPERM;
            case INVALID_ARGUMENT -> EINVAL;
            default -> EIO;
        };
    }

    /** What a request past the end of the export gets. */
    static NbdErrno outOfRange(int commandType) {
        return commandType == NbdProtocol.CMD_WRITE || commandType == NbdProtocol.CMD_WRITE_ZEROES
                ? ENOSPC
                : EINVAL;
    }
}
