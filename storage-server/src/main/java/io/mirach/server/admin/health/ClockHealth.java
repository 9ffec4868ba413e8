package io.mirach.server.admin.health;

import io.mirach.admin.StatusView.Health;
import io.mirach.admin.StatusView.Reason;
import io.mirach.server.time.AgreedTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Names clocks that differ, and says when nothing expires because of them. Pure. */
final class ClockHealth {
    private static final String REMEDY =
            "run NTP on all nodes, and check it with 'timedatectl'; see docs/snapshots.md#cluster-time";

    private ClockHealth() {}

    /**
     * @param differing by node, how many milliseconds its clock is ahead
     */
    static List<Reason> of(AgreedTime time, Map<String, Long> differing) {
        List<Reason> reasons = new ArrayList<>();
        List<String> clocks =
                differing.entrySet().stream()
                        .map(
                                each ->
                                        "the clock of node "
                                                + each.getKey()
                                                + " is "
                                                + span(Math.abs(each.getValue()))
                                                + (each.getValue() > 0 ? " ahead" : " behind"))
                        .toList();
        if (!clocks.isEmpty()) {
            boolean one = clocks.size() == 1;
            reasons.add(
                    new Reason(
                            Health.WARN,
                            "CLOCK_DIFFERS",
                            one
                                    ? clocks.get(0)
                                    : "the clocks of "
                                            + clocks.size()
                                            + " nodes differ from the cluster's time",
                            REMEDY,
                            one ? List.of() : clocks));
        }
        if (!time.expires()) {
            String why =
                    time.pauseLeftMs() == 0
                            ? "until most clocks of the metadata group agree"
                            : "for "
                                    + span(time.pauseLeftMs())
                                    + " more: most clocks have jumped by "
                                    + span(time.latestMs() - time.earliestMs())
                                    + ", or the cluster was off that long";
            reasons.add(
                    new Reason(
                            Health.WARN,
                            "EXPIRY_PAUSED",
                            "snapshots and the trash do not expire " + why,
                            REMEDY,
                            List.of()));
        }
        return reasons;
    }

    static String span(long ms) {
        long seconds = (ms + 500) / 1000;
        if (seconds < 7200) {
            return seconds < 120 ? seconds + " s" : seconds / 60 + " min";
        }
        return seconds < 172_800 ? seconds / 3600 + " h" : seconds / 86_400 + " d";
    }
}
