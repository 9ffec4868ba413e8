package io.mirach.model.backup;

import com.fasterxml.jackson.annotation.JsonTypeName;

/** Why work on backups failed, and what to do about it. */
@JsonTypeName("BackupProblem") // The API has another Problem.
public record Problem(String code, String message, String remedy) {
    /** The remedy by which the leader distinguishes a busy store from an unreachable one. */
    public static final String THROTTLING =
            "the store is throttling requests: retry later, or raise its limits";

    private static final int MAX_CHARS = 1000;

    public Problem {
        code = tamed(code);
        message = tamed(message);
        remedy = tamed(remedy);
    }

    /** Its words may be a backup store's. */
    private static String tamed(String text) {
        return text.substring(0, Math.min(text.length(), MAX_CHARS)).replaceAll("\\p{C}", " ");
    }
}
