package io.mirach.server.admin.health;

import io.mirach.admin.StatusView;
import io.mirach.model.ClusterImage;
import io.mirach.model.HostOrder;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.StoredHostSecrets;
import io.mirach.server.metadata.trust.Sealing;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.metadata.trust.Sso;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The secrets that must be set again, because all members have lost their keys. Pure. */
@NullMarked
final class LostSecrets {
    private LostSecrets() {}

    static List<StatusView.Reason> reasons(MetaState state) {
        List<String> lost =
                state.security()
                        .flatMap(Security::sealing)
                        .map(sealing -> in(state, sealing))
                        .orElse(List.of());
        HealthReasons reasons = new HealthReasons();
        if (!lost.isEmpty()) {
            reasons.add(
                    StatusView.Health.WARN,
                    "SECRETS_LOST",
                    "secrets were lost with the nodes' keys: " + lost.size(),
                    "set each again; see: mirach status --detail",
                    lost);
        }
        return reasons.sorted();
    }

    private static List<String> in(MetaState state, Sealing sealing) {
        List<String> lost = new ArrayList<>();
        state.security()
                .flatMap(Security::sso)
                .flatMap(Sso::clientSecret)
                .filter(sealing::hasLost)
                .ifPresent(any -> lost.add("single sign-on: repeat 'mirach sso set'"));
        state.alerts()
                .forEach(
                        (name, alert) ->
                                alert.sealed()
                                        .filter(sealing::hasLost)
                                        .ifPresent(
                                                any ->
                                                        lost.add(
                                                                "alert target "
                                                                        + name
                                                                        + ": repeat 'mirach alert add' with --replace")));
        if (state.hostSecrets().values().stream().noneMatch(secrets -> isLost(secrets, sealing))) {
            return lost;
        }
        ClusterImage image = state.image().orElseThrow();
        for (HostOrder order :
                image.access().values().stream()
                        .flatMap(access -> access.hosts().stream())
                        .toList()) {
            Optional.ofNullable(state.hostSecrets().get(order.subsystem()))
                    .filter(secrets -> isLost(secrets, sealing))
                    .flatMap(any -> image.volumes().find(order.volume()))
                    .ifPresent(
                            volume ->
                                    lost.add(
                                            "volume "
                                                    + volume.name()
                                                    + ": map it again on "
                                                    + order.host()));
        }
        return lost;
    }

    private static boolean isLost(StoredHostSecrets secrets, Sealing sealing) {
        return sealing.hasLost(secrets.host().text());
    }
}
