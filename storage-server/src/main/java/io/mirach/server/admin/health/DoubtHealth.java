package io.mirach.server.admin.health;

import io.mirach.admin.StatusView;
import io.mirach.model.ClusterImage;
import io.mirach.model.Doubt;
import java.util.List;

/** Reports the volumes that take no writes until a person accepts them. Pure. */
final class DoubtHealth {
    private DoubtHealth() {}

    static void judge(ClusterImage image, HealthReasons reasons) {
        List<String> findings =
                image.volumes()
                        .doubted()
                        .map(
                                volume ->
                                        "volume "
                                                + volume.name()
                                                + " "
                                                + Doubt.of(volume).orElseThrow().cause().finding())
                        .sorted()
                        .toList();
        if (!findings.isEmpty()) {
            reasons.add(
                    StatusView.Health.WARN,
                    "VOLUME_IN_DOUBT",
                    "volumes that take no writes until they are accepted: " + findings.size(),
                    "check or restore each one that 'mirach volume ls' shows as IN_DOUBT; then: mirach volume accept VOLUME",
                    findings.stream().limit(Overview.MAX_ITEMS).toList());
        }
    }
}
