package io.mirach.server.admin.console;

import static io.mirach.server.TestRecords.grantOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.server.security.Logouts;
import io.mirach.tls.Authenticator;
import io.mirach.tls.Keyring;
import io.mirach.tls.Pem;
import io.mirach.tls.Token;
import java.nio.file.Path;
import java.security.KeyPair;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class SessionsTest {
    private static final String VIEWER = Sha256.ofText("viewer");
    private static final String ADMIN = Sha256.ofText("admin");
    private static final long EXPIRY_MS = 1000;

    private final KeyPair node = Pem.newKey();
    private final KeyPair gateway = Pem.newKey();
    private final Session session = Session.signed(1, VIEWER, node);
    private Keyring keyring;
    private Sessions sessions;
    private long nowMs;

    @BeforeEach
    void trust(@TempDir Path folder) {
        keyring = Keyring.open(folder);
        keyring.adopt(
                new Trust(1, new UUID(0, 1), true, "", Map.of())
                        .with(Sha256.ofKey(node.getPublic()), Grant.ofNode("a"))
                        .with(Sha256.ofKey(gateway.getPublic()), grant(Role.GATEWAY))
                        .with(VIEWER, grant(Role.VIEWER))
                        .with(ADMIN, grant(Role.ADMIN)));
        sessions =
                new Sessions(
                        new Authenticator(
                                keyring, () -> true, (who, what, code) -> {}, () -> nowMs),
                        new Logouts(keyring, () -> 0, () -> nowMs));
        assertThat(roleOf(session.text())).isEqualTo(Role.VIEWER);
    }

    private static Grant grant(Role role) {
        return grantOf(role, role.word(), List.of(), List.of(), role.isUser() ? EXPIRY_MS : 0);
    }

    private Role roleOf(String cookie) {
        return sessions.judge(Session.parse(cookie).orElseThrow(), "").role();
    }

    @Test
    void aSessionEndsWhenItsTokenExpires() {
        nowMs = EXPIRY_MS;

        assertThat(roleOf(session.text())).isEqualTo(Role.STRANGER);
    }

    @ParameterizedTest
    @EnumSource(names = {"VIEWER", "NODE"})
    void aSessionEndsWhenItsTokenOrItsNodeIsRevoked(Role revoked) {
        keyring.adopt(
                keyring.trust().orElseThrow().without((digest, grant) -> grant.role() == revoked));

        assertThat(roleOf(session.text())).isEqualTo(Role.STRANGER);
    }

    @Test
    void onlyWhatANodeHasSignedCounts() {
        assertThat(
                        List.of(
                                session.text().replace(VIEWER, ADMIN),
                                session.text().replace(session.id(), Token.newSecret()),
                                session.text().replace(session.signature(), "00".repeat(70)),
                                Session.signed(1, ADMIN, gateway).text(),
                                Session.signed(1, session.nodeKeyDigest(), node).text()))
                .map(this::roleOf)
                .containsOnly(Role.STRANGER);
    }

    @Test
    void theLogoutsOfOthersReviveNoSession() {
        sessions.refuseCopies(session);
        for (int i = 0; i < 10_000; i++) {
            sessions.refuseCopies(new Session(1, ADMIN, Token.newSecret(), "", ""));
        }
        assertThat(roleOf(session.text())).isEqualTo(Role.STRANGER);
    }

    @Test
    void manyLogoutsOfOneTokenReviveNoSessionAndEndNoNewerOne() {
        sessions.refuseCopies(session);
        for (long atMs = 0; atMs < 2 * Logouts.PER_TOKEN; atMs++) {
            String id = "%016x".formatted(Long.MAX_VALUE / 2 + atMs) + Token.newSecret();
            sessions.refuseCopies(new Session(1, VIEWER, id, "", ""));
            String old = "%016x".formatted(atMs) + Token.newSecret();
            sessions.refuseCopies(new Session(1, ADMIN, old, "", ""));
        }

        assertThat(roleOf(session.text())).isEqualTo(Role.STRANGER);
        assertThat(roleOf(Session.signed(1, ADMIN, node).text())).isEqualTo(Role.ADMIN);
    }
}
