package io.mirach.cli;

import io.mirach.config.WrittenTime;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.function.Function;

/** Times as people write them in options. */
public final class TimeSpan {
    private TimeSpan() {}

    /** In the largest unit that fits: {@code 90s}, {@code 1h}. */
    public static String format(long ms) {
        return WrittenTime.format(ms);
    }

    /** As {@link WrittenTime} reads it; INVALID_ARGUMENT, also for nothing at all. */
    public static Duration parse(String option, String text) {
        Duration time = read(option, text, WrittenTime::parse);
        if (time.isZero()) {
            throw invalid(option + ": not a time: '" + text + "'", null);
        }
        return time;
    }

    /** The same where a number alone means seconds; nothing at all is a time, too. */
    public static Duration parseSeconds(String option, String text) {
        return read(option, text, WrittenTime::parseSeconds);
    }

    private static Duration read(String option, String text, Function<String, Duration> written) {
        try {
            return written.apply(text);
        } catch (IllegalArgumentException wrong) {
            throw invalid(option + ": " + wrong.getMessage(), wrong);
        }
    }

    private static MirachException invalid(String detail, Throwable cause) {
        return new MirachException(ErrorCode.INVALID_ARGUMENT, detail, cause)
                .withRemedy("write e.g. 90s, 30m, 1h30m, 2h or 7d");
    }
}
