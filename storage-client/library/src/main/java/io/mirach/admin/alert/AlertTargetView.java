package io.mirach.admin.alert;

import java.util.List;
import java.util.Optional;

/**
 * An alert target, without its secrets.
 *
 * @param destination for people: the recipients and the server, or "a webhook"
 * @param heartbeat whether it has a heartbeat URL
 * @param lastSentMs when the leader last sent a change of health, in milliseconds since 1970
 * @param failure why the leader's last message failed, or did not reach all recipients
 * @param tests the newest test, for each member of the metadata group; empty if there was none
 */
public record AlertTargetView(
        String name,
        String destination,
        boolean heartbeat,
        Optional<Long> lastSentMs,
        Optional<String> failure,
        List<Test> tests) {
    /** How far a test has come. */
    public enum TestState {
        SENT,
        FAILED,
        /** The node has not reported yet. One that is down sends its test when it returns. */
        PENDING
    }

    /**
     * One node's test message.
     *
     * @param failure empty unless it has failed
     */
    public record Test(String node, TestState state, String failure) {}
}
