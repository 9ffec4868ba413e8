package io.mirach.config;

import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Lengths of time as people write them, in options and in configuration files alike: {@code 90s},
 * {@code 7d}, {@code 1h30m}, {@code 2 weeks}, {@code PT1H}. A year is 365 days. What cannot be read
 * fails with an IllegalArgumentException that quotes it.
 */
public final class WrittenTime {
    /** In nanoseconds it fits into a long, with room to spare. */
    private static final Duration LONGEST = Duration.ofDays(100_000);

    private static final Pattern PART = Pattern.compile("([0-9]{1,15})\\s*([A-Za-z]+)\\s*");
    private static final Pattern WEEKS = Pattern.compile("P([0-9]{1,6})W");

    private static final Map<String, Duration> UNITS =
            Map.ofEntries(
                    Map.entry("ms", Duration.ofMillis(1)),
                    Map.entry("msec", Duration.ofMillis(1)),
                    Map.entry("millisecond", Duration.ofMillis(1)),
                    Map.entry("s", Duration.ofSeconds(1)),
                    Map.entry("sec", Duration.ofSeconds(1)),
                    Map.entry("second", Duration.ofSeconds(1)),
                    Map.entry("m", Duration.ofMinutes(1)),
                    Map.entry("min", Duration.ofMinutes(1)),
                    Map.entry("minute", Duration.ofMinutes(1)),
                    Map.entry("h", Duration.ofHours(1)),
                    Map.entry("hr", Duration.ofHours(1)),
                    Map.entry("hour", Duration.ofHours(1)),
                    Map.entry("d", Duration.ofDays(1)),
                    Map.entry("day", Duration.ofDays(1)),
                    Map.entry("w", Duration.ofDays(7)),
                    Map.entry("week", Duration.ofDays(7)),
                    Map.entry("y", Duration.ofDays(365)),
                    Map.entry("yr", Duration.ofDays(365)),
                    Map.entry("year", Duration.ofDays(365)));

    private WrittenTime() {}

    /** Reads a time with its unit; 0 needs none. */
    public static Duration parse(String text) {
        String written = text.replace('\u00a0', ' ').strip();
        if (written.matches("0+")) {
            return Duration.ZERO;
        }
        try {
            Duration time =
                    written.toUpperCase(Locale.ROOT).startsWith("P")
                            ? iso(written.toUpperCase(Locale.ROOT))
                            : sum(written);
            if (time.isNegative()) {
                throw new IllegalArgumentException("not a time: '" + text + "'");
            }
            if (time.compareTo(LONGEST) > 0) {
                throw new ArithmeticException("longer than any");
            }
            return time;
        } catch (ArithmeticException tooLong) {
            throw new IllegalArgumentException(
                    "too long a time: '" + text + "'; at most " + LONGEST.toDays() + "d", tooLong);
        }
    }

    /** As {@link #parse}, where a number alone means seconds. */
    public static Duration parseSeconds(String text) {
        return parse(text.strip().matches("[0-9]+") ? text.strip() + "s" : text);
    }

    private static Duration iso(String written) {
        Matcher weeks = WEEKS.matcher(written);
        if (weeks.matches()) {
            return Duration.ofDays(7 * Long.parseLong(weeks.group(1)));
        }
        try {
            return Duration.parse(written);
        } catch (DateTimeParseException malformed) {
            throw new IllegalArgumentException("not a time: '" + written + "'", malformed);
        }
    }

    private static Duration sum(String written) {
        Matcher part = PART.matcher(written);
        Duration sum = Duration.ZERO;
        Duration unitBefore = null;
        int at = 0;
        while (at < written.length()) {
            part.region(at, written.length());
            Duration unit = part.lookingAt() ? unit(part.group(2)) : null;
            // Largest first: in any other order something else may be meant.
            if (unit == null || unitBefore != null && unit.compareTo(unitBefore) >= 0) {
                throw new IllegalArgumentException("not a time: '" + written + "'");
            }
            if (unitBefore == null && part.group(2).equals("M")) {
                throw new IllegalArgumentException(
                        "'%s' could be minutes or months; write %sm for minutes, or days"
                                .formatted(written, part.group(1)));
            }
            sum = sum.plus(unit.multipliedBy(Long.parseLong(part.group(1))));
            unitBefore = unit;
            at = part.end();
        }
        if (unitBefore == null) {
            throw new IllegalArgumentException("not a time: '" + written + "'");
        }
        return sum;
    }

    private static Duration unit(String name) {
        String singular = name.toLowerCase(Locale.ROOT);
        if (singular.length() > 2 && singular.endsWith("s")) {
            singular = singular.substring(0, singular.length() - 1);
        }
        return UNITS.get(singular);
    }

    /** In the largest unit that divides it; fractions of a second are dropped. */
    public static String format(long ms) {
        long seconds = ms / 1000;
        if (seconds % 86_400 == 0) {
            return seconds / 86_400 + "d";
        }
        if (seconds % 3600 == 0) {
            return seconds / 3600 + "h";
        }
        return seconds % 60 == 0 ? seconds / 60 + "m" : seconds + "s";
    }

    /** A retention rule as the command line takes it. */
    public static String asOptions(long everyMs, long keepMs) {
        return "--every " + format(everyMs) + " --keep " + format(keepMs);
    }
}
