package io.mirach.server.metadata;

import static io.mirach.server.metadata.Tenancy.ROOT;
import static io.mirach.server.metadata.Tenancy.grant;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.SsoRule;
import io.mirach.model.trust.SsoSettings;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.metadata.trust.Sso;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The settings of single sign-on, and its tokens, in the meta group's state. */
class SsoRightsTest {
    static final SsoRule ADMINS = new SsoRule("ops", Role.ADMIN, Optional.empty());
    private static final SsoRule TENANTS =
            new SsoRule("web", Role.PROJECT_USER, Optional.of("red"));
    private static final Sso FIRST = sso(1, ADMINS, TENANTS);

    private final Tenancy cluster = new Tenancy();
    private int logins;

    static Sso sso(int id, SsoRule... rules) {
        return new Sso(
                new UUID(0, id),
                new SsoSettings(
                        "https://id.test",
                        "mirach",
                        Optional.empty(),
                        List.of(),
                        "name",
                        "groups",
                        List.of("gold"),
                        List.of(),
                        List.of(rules)),
                Optional.of("client-secret"));
    }

    @BeforeEach
    void configure() {
        cluster.order(ROOT, Tenancy.project("red")).orThrow();
        cluster.order(ROOT, new TrustCommand.SetSso(FIRST)).orThrow();
    }

    private Security security() {
        return cluster.state.security().orElseThrow();
    }

    private TrustCommand.SsoLogin login(SsoRule rule, String person) {
        logins++;
        return new TrustCommand.SsoLogin(
                FIRST.id(),
                Sha256.ofText("login " + logins),
                rule.grantTo(person, 1000 + logins),
                "u-17",
                1);
    }

    private static Caller holderOf(TrustCommand.SsoLogin login) {
        return Caller.of(login.digest(), login.grant(), "");
    }

    private Caller logIn(SsoRule rule, String person) {
        TrustCommand.SsoLogin login = login(rule, person);
        cluster.order(holderOf(login), login).orThrow();
        return holderOf(login);
    }

    private boolean isTrusted(Caller user) {
        return cluster.trust().grants().containsKey(user.digest());
    }

    @Test
    void theSettingsAndTheirRemovalAreStored() {
        cluster.restart();
        assertThat(security().sso()).contains(FIRST);
        assertThat(new TrustCommand.SetSso(FIRST).described())
                .contains("ops=admin")
                .doesNotContain("client-secret");

        cluster.order(ROOT, new TrustCommand.RemoveSso()).orThrow();
        cluster.restart();
        assertThat(security().sso()).isEmpty();
    }

    @Test
    void aClusterWithoutSsoStoresNothingOfIt() {
        assertThat(MetaRecords.all(MetaFixtures.secured(6, true)))
                .toIterable()
                .noneMatch(record -> record.getKey().equals("sso"));
    }

    @Test
    void otherSettingsEndItsLoginsAndNoOthers() {
        Grant local = grant(Role.VIEWER, "alice");
        cluster.order(ROOT, new TrustCommand.AddToken("local", local, 1)).orThrow();
        Caller alice = logIn(ADMINS, "alice");
        TrustCommand.SsoLogin late = login(ADMINS, "bob");

        cluster.order(ROOT, new TrustCommand.SetSso(sso(2, ADMINS, TENANTS))).orThrow();
        assertThat(isTrusted(alice)).as("after the same settings").isTrue();

        cluster.order(ROOT, new TrustCommand.SetSso(sso(3, TENANTS))).orThrow();
        assertThat(isTrusted(alice)).isFalse();
        assertThat(cluster.order(holderOf(late), late).code()).isEqualTo(ErrorCode.CONFLICT);
        assertThat(cluster.trust().grants()).containsEntry("local", local);
    }

    @Test
    void aUserHasTheNewestRoleAndABoundedNumberOfTokens() {
        Caller bob = logIn(ADMINS, "bob");
        Caller before = logIn(ADMINS, "alice");
        Caller oldest = logIn(TENANTS, "alice");
        assertThat(isTrusted(before)).isFalse();

        for (int i = 1; i < Security.MAX_SSO_LOGINS; i++) {
            logIn(TENANTS, "alice");
        }
        assertThat(isTrusted(oldest)).isTrue();
        TrustCommand.SsoLogin last = login(TENANTS, "alice");
        cluster.order(holderOf(last), last).orThrow();
        assertThat(isTrusted(oldest)).isFalse();
        assertThat(isTrusted(bob)).isTrue();

        MetaState once = cluster.state;
        cluster.order(holderOf(last), last).orThrow();
        assertThat(cluster.state).as("after a repetition").isEqualTo(once);
    }

    @Test
    void noRuleOutlivesItsProject() {
        MetaCommand removal = new VolumeCommand.RemoveProject("red");
        assertThat(cluster.order(ROOT, removal).code()).isEqualTo(ErrorCode.CONFLICT);

        cluster.order(ROOT, new TrustCommand.SetSso(sso(2, ADMINS))).orThrow();
        cluster.order(ROOT, removal).orThrow();
        assertThat(cluster.order(ROOT, new TrustCommand.SetSso(FIRST)).code())
                .isEqualTo(ErrorCode.NO_SUCH_PROJECT);
    }

    @Test
    void noKindOfCommandLetsItsAdministratorLeaveAccessBehind() {
        Caller alice = logIn(ADMINS, "alice");
        Security before = security();
        RandomCommands commands = new RandomCommands(new Random(1), 0);
        for (JsonSubTypes.Type kind : RandomCommands.kinds()) {
            for (int round = 0; round < 10; round++) {
                MetaCommand command;
                try {
                    command = MetaCommandCodec.read(commands.next(kind));
                } catch (MirachException malformed) {
                    continue;
                }
                Security after =
                        Rights.apply(alice, command, cluster.state, cluster.image())
                                .next()
                                .security()
                                .orElseThrow();
                assertThat(before.trust().grants())
                        .as("%s", command)
                        .containsAllEntriesOf(after.trust().grants());
                assertThat(after)
                        .as("%s", command)
                        .extracting(
                                Security::invitations,
                                Security::authority,
                                Security::sso,
                                each -> each.trust().closed())
                        .containsExactly(
                                before.invitations(), before.authority(), before.sso(), true);
            }
        }
    }
}
