package io.mirach.raft;

/**
 * Sizes and offsets of Linux's {@code struct iocb} and {@code struct io_event}. Both begin with a
 * number of the caller's choice.
 */
public final class AioLayout {
    public static final int REQUEST_BYTES = 64;
    public static final int READ_FLAGS = 12;
    public static final int OPERATION = 16;
    public static final int DESCRIPTOR = 20;
    public static final int ADDRESS = 24;
    public static final int LENGTH = 32;
    public static final int OFFSET = 40;
    public static final int FLAGS = 56;
    public static final int SIGNAL = 60;

    public static final int EVENT_BYTES = 32;
    public static final int RESULT = 16;

    private AioLayout() {}
}
