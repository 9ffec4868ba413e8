package io.mirach.model;

import java.nio.file.Path;

/** Words of commands that people, or a shell, are to run. */
public final class ShellWord {
    private ShellWord() {}

    /** As a POSIX shell takes it for this very text; in quotation marks only if it needs them. */
    public static String of(String text) {
        return text.matches("[A-Za-z0-9_@%+=:,./-]+") ? text : quoted(text);
    }

    /** A file's name that is never taken for an option, and by qemu-img never for a protocol. */
    public static String of(Path file) {
        return of(file.isAbsolute() ? file.toString() : "./" + file);
    }

    /** Always in quotation marks. */
    public static String quoted(String text) {
        return "'" + text.replace("'", "'\\''") + "'";
    }
}
