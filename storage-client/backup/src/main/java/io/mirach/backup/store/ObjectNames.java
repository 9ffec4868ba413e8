package io.mirach.backup.store;

import io.mirach.model.Printable;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.regex.Pattern;

/** The names that objects and their folders can have. None leads out of its store. */
final class ObjectNames {
    private static final Pattern NAME = Pattern.compile("\\w[\\w.-]*+(?:/\\w[\\w.-]*+)*+");

    private ObjectNames() {}

    static boolean isValid(String name) {
        return NAME.matcher(name).matches();
    }

    static String check(String name) {
        if (!isValid(name)) {
            throw new IllegalArgumentException(
                    "not the name of an object: " + Printable.line(name));
        }
        return name;
    }

    /** What the names in a folder begin with; empty for the top. */
    static String prefixOf(String folder) {
        return folder.isEmpty() ? "" : check(folder.replaceFirst("/$", "")) + "/";
    }

    static MirachException missing(String name) {
        return new MirachException(ErrorCode.BACKUP_DAMAGED, name + " is missing");
    }

    static MirachException tooLarge(String name) {
        return new MirachException(
                ErrorCode.BACKUP_DAMAGED, name + " is larger than any object of a backup");
    }
}
