package io.mirach.ops.chaos.cluster;

/** The operating system refused something. */
public final class ShellException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ShellException(String detail, Throwable cause) {
        super(detail, cause);
    }
}
