package io.mirach.config;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Sizes as people write them, in options and in configuration files alike, always in binary units:
 * 1 GiB = 1G = 2^30 bytes. What cannot be read fails with an IllegalArgumentException that quotes
 * it. So do KB, MB, GB...: half of the world means powers of 1000 by them.
 */
public final class WrittenSize {
    private static final Pattern FORM =
            Pattern.compile("([0-9]{1,30}(?:\\.[0-9]{1,30})?|\\.[0-9]{1,30})\\s*([A-Za-z]*)");
    private static final Pattern PER_SECOND = Pattern.compile("\\s*/\\s*s(ec)?$");
    private static final String UNITS = "BKMGTPE";
    private static final BigDecimal BLOCK_BYTES = BigDecimal.valueOf(4096);

    private WrittenSize() {}

    /**
     * Reads {@code 10GiB}, {@code 10Gi}, {@code 10g}, {@code 1.5 TiB}, {@code 4096B} or {@code
     * 4096} (bytes). What is no whole number of bytes, such as 1.1 GiB, is rounded up to whole
     * blocks of 4 KiB.
     */
    public static long parse(String text) {
        Matcher parts = FORM.matcher(text.replace('\u00a0', ' ').strip());
        if (!parts.matches()) {
            throw new IllegalArgumentException("not a size such as 64MiB: '" + text + "'");
        }
        String unit = parts.group(2).toUpperCase(Locale.ROOT);
        int power = unit.matches("|BYTES?") ? 0 : UNITS.indexOf(unit.charAt(0));
        if (power > 0 && unit.length() == 2 && unit.endsWith("B")) {
            throw new IllegalArgumentException(
                    "'%s' could be decimal or binary; Mirach's sizes are binary: write %s%siB"
                            .formatted(text, parts.group(1), unit.charAt(0)));
        }
        boolean known = power == 0 ? unit.matches("|B|BYTES?") : unit.matches("[A-Z](IB?)?");
        if (power < 0 || !known) {
            throw new IllegalArgumentException("unknown unit in size '" + text + "'");
        }
        return bytes(text, new BigDecimal(parts.group(1)), power);
    }

    /** As {@link #parse}; {@code 64MiB/s} is right, too. */
    public static long parsePerSecond(String text) {
        return parse(PER_SECOND.matcher(text.strip()).replaceFirst(""));
    }

    /** At most one decimal, rounded down: {@code 10 GiB}, {@code 1.4 GiB}, {@code 0 B}. */
    public static String format(long bytes) {
        if (bytes < 0) {
            return "-" + format(-bytes);
        }
        if (bytes < 1024) {
            return bytes + " B";
        }
        int power = (63 - Long.numberOfLeadingZeros(bytes)) / 10;
        long whole = bytes >> (10 * power);
        long tenths = ((bytes >> (10 * power - 10)) & 1023) * 10 / 1024;
        String number = whole >= 100 || tenths == 0 ? "" + whole : whole + "." + tenths;
        return number + " " + UNITS.charAt(power) + "iB";
    }

    private static long bytes(String text, BigDecimal number, int power) {
        BigDecimal bytes = number.multiply(BigDecimal.valueOf(1L << (10 * power)));
        if (power > 0 && bytes.stripTrailingZeros().scale() > 0) {
            bytes = bytes.divide(BLOCK_BYTES, 0, RoundingMode.UP).multiply(BLOCK_BYTES);
        }
        try {
            return bytes.longValueExact();
        } catch (ArithmeticException e) {
            throw new IllegalArgumentException(
                    "'" + text + "' is not a whole number of bytes below 8 EiB", e);
        }
    }
}
