package io.mirach.admin;

import java.util.Objects;

/**
 * No meta leader answers the node that was asked. So that node has asked the other nodes itself:
 * their {@code state} and {@code lastSeenMs} are current, and all else is old.
 *
 * @param ageMs since a meta leader last answered it; -1 if none has since it started
 * @param detail what is wrong; names nodes only to callers who may look at the whole cluster
 * @param remedy what to do
 */
public record OutageView(long ageMs, String detail, String remedy) {
    public OutageView {
        Objects.requireNonNull(detail, "detail");
        Objects.requireNonNull(remedy, "remedy");
    }
}
