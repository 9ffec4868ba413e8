package io.mirach.model.trust;

import java.util.Objects;

/**
 * What somebody did or tried.
 *
 * @param timeMs since 1970, by the clock of the node that took the request
 * @param actor the name of a user, gateway or node; empty if it is not known
 * @param action the request, such as {@code DELETE /v1/volumes/db}
 * @param detail the change as it was logged, or how often it was refused
 * @param target the volumes that it changed
 * @param project theirs, or the actor's; empty if there is none
 * @param outcome OK, or the code of the refusal
 */
public record AuditEvent(
        long timeMs,
        String actor,
        Role role,
        String address,
        String action,
        String detail,
        String target,
        String project,
        String outcome) {
    /** Longer texts are cut off. */
    public static final int MAX_CHARS = 256;

    public AuditEvent {
        Objects.requireNonNull(role, "role");
        actor = plain(actor);
        address = plain(address);
        action = plain(action);
        detail = plain(detail);
        target = plain(target);
        project = plain(project);
        outcome = plain(outcome);
    }

    /** A request of a caller, before anything is known of its effect. */
    public static AuditEvent of(
            Caller caller, String action, String detail, String outcome, long timeMs) {
        return new AuditEvent(
                timeMs,
                caller.name(),
                caller.role(),
                caller.address(),
                action,
                detail,
                "",
                caller.tenant().orElse(""),
                outcome);
    }

    public AuditEvent ended(String changed, String ofProject, String how) {
        return new AuditEvent(
                timeMs, actor, role, address, action, detail, changed, ofProject, how);
    }

    /** Callers choose some of these texts. They stay short, and on one line of a terminal. */
    private static String plain(String text) {
        if (text.length() <= MAX_CHARS && text.chars().noneMatch(AuditEvent::isUnfit)) {
            return text;
        }
        StringBuilder kept = new StringBuilder();
        text.chars()
                .limit(MAX_CHARS)
                .forEach(each -> kept.append(isUnfit(each) ? '?' : (char) each));
        return kept.toString();
    }

    private static boolean isUnfit(int character) {
        return Character.isISOControl(character) || Character.isSurrogate((char) character);
    }
}
