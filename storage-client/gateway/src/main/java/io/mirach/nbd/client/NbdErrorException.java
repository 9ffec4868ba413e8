package io.mirach.nbd.client;

/** The server answered a request with an error. The connection goes on. */
public final class NbdErrorException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int errno;

    NbdErrorException(int errno) {
        super("the NBD server answered with errno " + errno);
        this.errno = errno;
    }

    /** As the protocol's document numbers them: 5 is EIO, 28 is ENOSPC. */
    public int errno() {
        return errno;
    }

    /** What people are told where only Mirach's own exceptions are known. */
    @Override
    public String toString() {
        return getMessage();
    }
}
