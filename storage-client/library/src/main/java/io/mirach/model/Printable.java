package io.mirach.model;

import java.util.HexFormat;

/**
 * Makes text safe for terminals and logs, whoever chose it. Whatever could end a line, move the
 * cursor or reorder a line is escaped as in JSON, so JSON keeps its meaning. Escaping twice changes
 * nothing more.
 */
public final class Printable {
    private Printable() {}

    /** The text on one line. */
    public static String line(String text) {
        return escaped(text, false);
    }

    /** For text whose line breaks are all ours. */
    public static String lines(String text) {
        return escaped(text, true);
    }

    /** For what callers tell of themselves: fails unless it is short and needs no escaping. */
    public static void check(String what, String text, int maxChars) {
        if (text.length() > maxChars || text.chars().anyMatch(Printable::isControl)) {
            throw new IllegalArgumentException(
                    what + " has at most " + maxChars + " characters, and no control characters");
        }
    }

    private static String escaped(String text, boolean keepBreaks) {
        StringBuilder shown = new StringBuilder(text.length());
        for (int i = 0; i < text.length(); i++) {
            char each = text.charAt(i);
            if (each == '\n') {
                shown.append(keepBreaks ? "\n" : "\\n");
            } else if (isControl(each)) {
                shown.append("\\u").append(HexFormat.of().toHexDigits(each));
            } else {
                shown.append(each);
            }
        }
        return shown.toString();
    }

    private static boolean isControl(int character) {
        return (Character.isISOControl(character) && character != '\t')
                // Separators of lines and paragraphs; embeddings, overrides and isolates of
                // direction.
                || (character >= 0x2028 && character <= 0x202e)
                || (character >= 0x2066 && character <= 0x2069);
    }
}
