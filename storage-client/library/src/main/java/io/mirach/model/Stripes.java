package io.mirach.model;

import org.jspecify.annotations.NullMarked;

/** The setting for how many placement groups a volume lies in. */
@NullMarked
public final class Stripes {
    /** No number is set. */
    public static final int AUTO = 0;

    /** The {@link ClusterLevel} that a number needs. */
    public static final int LEVEL = 7;

    private Stripes() {}

    /** Throws IllegalArgumentException unless it is {@link #AUTO} or a number of slots. */
    public static void check(int stripes) {
        if (stripes < AUTO || stripes > Slot.COUNT) {
            throw new IllegalArgumentException(
                    "stripes must be from 1 to 64, or 0 for automatic: " + stripes);
        }
    }

    /** Reads a number from 1 to 64, or "auto". Throws IllegalArgumentException. */
    public static int parse(String text) {
        if (text.equals("auto")) {
            return AUTO;
        }
        if (!text.matches("[1-9][0-9]?") || Integer.parseInt(text) > Slot.COUNT) {
            throw new IllegalArgumentException(
                    "stripes must be from 1 to 64, or 'auto': '" + text + "'");
        }
        return Integer.parseInt(text);
    }
}
