package io.mirach.server.simulation;

import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.SsoRule;
import io.mirach.model.trust.SsoSettings;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.metadata.trust.Sso;
import io.mirach.server.simulation.world.World;
import java.util.List;
import java.util.Optional;

/** Logs in by single sign-on while its settings come and go. The provider is not simulated. */
final class SsoUser {
    private final SimulatedCluster cluster;
    private final World world;

    SsoUser(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.world = cluster.world;
    }

    void act() {
        // The group's name says which settings a token rests on.
        String group = cluster.newName("group");
        SsoRule rule = new SsoRule(group, Role.ADMIN, Optional.empty());
        var settings =
                new SsoSettings(
                        "https://id.test",
                        "mirach",
                        Optional.empty(),
                        List.of(),
                        "name",
                        "groups",
                        List.of(),
                        List.of(),
                        List.of(rule));
        Sso sso = new Sso(Scheduler.randomId(), settings, Optional.empty());
        log("set single sign-on", new TrustCommand.SetSso(sso));
        String token = Sha256.ofText(group);
        long nowMs = Scheduler.wallTimeMs();
        Grant grant = rule.grantTo(group, nowMs + 3_600_000);
        log("log in", new TrustCommand.SsoLogin(sso.id(), token, grant, group, nowMs));
        if (world.chance(0.7)) {
            log("remove single sign-on", new TrustCommand.RemoveSso());
        }
        world.pause(world.random().nextLong(10 * World.SECOND));
    }

    private void log(String what, MetaCommand command) {
        cluster.attempt(what, () -> cluster.log(command));
        Security now = cluster.model.state().security().orElseThrow();
        List<String> entitled =
                now.sso().stream()
                        .flatMap(sso -> sso.settings().rules().stream())
                        .map(rule -> Grant.SSO_PREFIX + rule.group())
                        .toList();
        for (Grant grant : now.trust().grants().values()) {
            world.check(
                    !grant.bySso() || entitled.contains(grant.name()),
                    () -> grant + " has outlived its settings");
        }
    }
}
