package io.mirach.model;

/** Words of commands that people, or a shell, are to run. */
public final class ShellWord {
    private ShellWord() {}

    /** As a POSIX shell takes it for this very text; in quotation marks only if it needs them. */
    public static String of(String text) {
        return text.matches("[A-Za-z0-9_@%+=:,./-]+") ? text : quoted(text);
    }

    /** The same, always in quotation marks. */
    public static String quoted(String text) {
        return "'" + text.replace("'", "'\\''") + "'";
    }
}
