package io.mirach.cli;

import io.mirach.config.WrittenSize;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;

/** Sizes as people write and read them, in binary units: 1 GiB = 1G = 2^30 bytes. */
public final class ByteSize {
    private ByteSize() {}

    /** As {@link WrittenSize} reads it; else INVALID_ARGUMENT. */
    public static long parse(String text) {
        try {
            return WrittenSize.parse(text);
        } catch (IllegalArgumentException wrong) {
            throw invalid(wrong.getMessage(), wrong);
        }
    }

    /** The same, naming the option that is wrong. */
    public static long parse(String option, String text) {
        try {
            return WrittenSize.parse(text);
        } catch (IllegalArgumentException wrong) {
            throw invalid(option + ": " + wrong.getMessage(), wrong);
        }
    }

    /** Bytes per second, with or without {@code /s}. */
    public static long parsePerSecond(String option, String text) {
        try {
            return WrittenSize.parsePerSecond(text);
        } catch (IllegalArgumentException wrong) {
            throw invalid(option + ": " + wrong.getMessage(), wrong);
        }
    }

    private static MirachException invalid(String detail, Throwable cause) {
        return new MirachException(ErrorCode.INVALID_ARGUMENT, detail, cause)
                .withRemedy(
                        "write e.g. 10GiB, 512MiB or 1.5T (binary units), or a number of bytes");
    }

    /** As {@link WrittenSize} writes it. */
    public static String format(long bytes) {
        return WrittenSize.format(bytes);
    }
}
