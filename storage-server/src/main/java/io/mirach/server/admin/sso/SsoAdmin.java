package io.mirach.server.admin.sso;

import io.mirach.admin.access.JoinView;
import io.mirach.admin.sso.SetSsoRequest;
import io.mirach.admin.sso.SsoCalls;
import io.mirach.admin.sso.SsoLoginRequest;
import io.mirach.admin.sso.SsoLoginView;
import io.mirach.admin.sso.SsoTokenRequest;
import io.mirach.admin.sso.SsoTokenView;
import io.mirach.admin.sso.SsoView;
import io.mirach.model.StorageNode;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.metadata.trust.Sso;
import io.mirach.server.metadata.trust.TrustRules;
import io.mirach.tls.Token;
import java.net.URI;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The admin API's part about single sign-on, on the meta leader. It keeps nothing between the steps
 * of a login, so any later leader can finish one. Blocks.
 */
public final class SsoAdmin {
    private static final Duration TOKEN_LIFE = Duration.ofHours(1);

    private final MetaLeader leader;
    private final ProviderLink link;
    private final Clock clock;

    public SsoAdmin(MetaLeader leader, ProviderLink link, Clock clock) {
        this.leader = leader;
        this.link = link;
        this.clock = clock;
    }

    public SsoView view() {
        leader.awaitReady();
        return viewOf(leader.state().security().flatMap(Security::sso));
    }

    private static SsoView viewOf(Optional<Sso> sso) {
        return new SsoView(sso.map(Sso::settings), sso.flatMap(Sso::clientSecret).isPresent());
    }

    /** Only a provider that answers replaces the one that may be working. */
    public SsoView set(SetSsoRequest request) throws InterruptedException {
        leader.security();
        TrustRules.requireNoSso(leader.caller());
        Sso sso = new Sso(Scheduler.randomId(), request.settings(), request.clientSecret());
        try (ProviderLink.Turn turn = open(sso)) {
            new Provider(turn, sso).keys();
        }
        leader.changeTrust(new TrustCommand.SetSso(sso.withSecret(leader.secrets()::seal)));
        return viewOf(Optional.of(sso));
    }

    public void remove() {
        leader.security();
        leader.changeTrust(new TrustCommand.RemoveSso());
    }

    private ProviderLink.Turn open(Sso sso) {
        return link.open(leader.caller(), sso.settings().caPem());
    }

    private Sso configured() {
        return leader.security()
                .sso()
                .map(sso -> sso.withSecret(leader.secrets()::open))
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.CONFLICT,
                                                "this cluster has no single sign-on")
                                        .withRemedy("an administrator runs 'mirach sso set'"));
    }

    public SsoLoginView begin(SsoLoginRequest request) throws InterruptedException {
        Sso sso = configured();
        try (ProviderLink.Turn turn = open(sso)) {
            Provider provider = new Provider(turn, sso);
            return request.redirectUri().isPresent()
                    ? provider.beginInBrowser(URI.create(request.redirectUri().get()))
                    : provider.beginOnDevice();
        }
    }

    /**
     * @param proven is told the user's name once the provider has vouched for it
     */
    public SsoTokenView finish(SsoTokenRequest request, Consumer<String> proven)
            throws InterruptedException {
        Sso sso = configured();
        Trust trust = leader.security().trust();
        Provider.Outcome outcome;
        try (ProviderLink.Turn turn = open(sso)) {
            outcome = new Provider(turn, sso).redeem(request);
        }
        if (outcome instanceof Provider.Outcome.Pending pending) {
            return new SsoTokenView(Optional.empty(), Optional.empty(), pending.slowDown());
        }
        Person person = ((Provider.Outcome.Proven) outcome).person();
        proven.accept(Grant.SSO_PREFIX + person.name());
        long nowMs = clock.millis();
        Grant grant = person.grantUntil(nowMs + TOKEN_LIFE.toMillis());
        String secret = Token.newSecret();
        String digest = Sha256.ofText(secret);
        // The code is used up, so the login must not fail because another node leads by now.
        long version =
                leader.as(
                                Caller.of(digest, grant, leader.caller().address()),
                                "POST " + SsoCalls.TOKEN)
                        .changeAnywhere(
                                new TrustCommand.SsoLogin(
                                        sso.id(), digest, grant, person.subject(), nowMs))
                        .id();
        List<String> endpoints =
                leader.topology().nodes().values().stream()
                        .map(StorageNode::httpAddress)
                        .sorted()
                        .toList();
        return new SsoTokenView(
                Optional.of(new Token(version, secret).text()),
                Optional.of(new JoinView(grant, trust.toldTo(grant.role()), "", endpoints)),
                false);
    }
}
