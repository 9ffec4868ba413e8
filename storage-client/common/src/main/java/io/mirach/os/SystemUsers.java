package io.mirach.os;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;

/**
 * Looks up this host's users, also those of a directory service. Java has no call for it. Blocks.
 */
public final class SystemUsers {
    private static final Duration LOOK_UP_LIMIT = Duration.ofSeconds(3);

    private SystemUsers() {}

    /**
     * @param user a name or a number
     */
    public static int uidOf(String user) throws IOException {
        return Integer.parseUnsignedInt(user.matches("\\d{1,9}") ? user : id("-u", user));
    }

    /** The numbers of the user's groups. */
    static List<String> groupsOf(int uid) throws IOException {
        return List.of(id("-G", Integer.toUnsignedString(uid)).split(" ", -1));
    }

    private static String id(String option, String user) throws IOException {
        try {
            return Subprocess.runWithin(LOOK_UP_LIMIT, List.of("id", option, "--", user))
                    .filter(id -> id.exitCode() == 0)
                    .orElseThrow(() -> new IOException("this host knows no such user"))
                    .output()
                    .strip();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the process ends");
        }
    }
}
