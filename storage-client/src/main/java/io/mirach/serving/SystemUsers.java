package io.mirach.serving;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Looks up this host's users, also those of a directory service. Java has no call for it. Blocks.
 */
public final class SystemUsers {
    private static final long LOOK_UP_SECONDS = 3;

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
        Process id =
                new ProcessBuilder("id", option, "--", user)
                        .redirectError(ProcessBuilder.Redirect.DISCARD)
                        .start();
        try {
            if (!id.waitFor(LOOK_UP_SECONDS, TimeUnit.SECONDS) || id.exitValue() != 0) {
                throw new IOException("this host knows no such user");
            }
            return new String(id.getInputStream().readAllBytes(), StandardCharsets.US_ASCII)
                    .strip();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the process ends");
        } finally {
            id.destroyForcibly();
        }
    }
}
