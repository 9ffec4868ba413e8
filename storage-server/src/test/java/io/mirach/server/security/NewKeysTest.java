package io.mirach.server.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.metadata.trust.Invitation;
import io.mirach.server.metadata.trust.Security;
import io.mirach.tls.Keyring;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How the keys of a temporary trust come into the log. Node c does not return. */
class NewKeysTest {
    private static final UUID CLUSTER = new UUID(1, 1);

    private final Trust temporary =
            new Trust(Trust.GATHERED, CLUSTER, true, "", keys("new", "a", "b"));
    private final Security old =
            Security.of(
                    CLUSTER,
                    true,
                    Certificates.newAuthority(CLUSTER, Optional.empty(), Instant.now()),
                    keys("old", "a", "b", "c"));

    private static Map<String, Grant> keys(String age, String... nodes) {
        return Stream.of(nodes)
                .collect(Collectors.toMap(node -> Sha256.ofText(age + node), Grant::ofNode));
    }

    private Security afterAll(Security from) {
        Security logged = from;
        for (TrustCommand command : NewKeys.commands(from, temporary, 1)) {
            logged = command.change(logged);
        }
        return logged;
    }

    @Test
    void aTemporaryTrustLastsThroughRestartsUntilTheLastEntry(@TempDir Path folder) {
        Keyring first = Keyring.open(folder);
        first.join(temporary, Certificates.selfSigned("a", first.makeKey(), Instant.now()));

        Security logged = old;
        for (TrustCommand command : NewKeys.commands(old, temporary, 1)) {
            Keyring restarted = Keyring.open(folder);
            restarted.adopt(logged.trust());
            assertThat(restarted.trust()).contains(temporary);
            // As a leader that takes over here.
            assertThat(afterAll(logged).trust().grants()).isEqualTo(temporary.grants());
            logged = command.change(logged);
        }

        Keyring.open(folder).adopt(logged.trust());
        assertThat(Keyring.open(folder).trust()).contains(logged.trust());
        assertThat(logged.authority()).isEqualTo(old.authority());
    }

    @Test
    void anEarlierJoinTokenOfANodeIsRevoked() {
        String code = Sha256.ofText("earlier");
        Security invited = old.invite(code, new Invitation(Grant.ofNode("b"), 1, true, ""));

        assertThat(afterAll(invited).invitations()).doesNotContainKey(code);
    }

    @Test
    void aLeaderThatMissedTheEndUndoesNoLaterChange() {
        Security done = afterAll(old);
        Security grown = done.grant(Sha256.ofText("d"), Grant.ofNode("d"), false, 2);
        Security shrunk = done.revoke("node", "b").withRevokedKeysOf(done.trust());

        for (Security later : List.of(grown, shrunk)) {
            assertThat(NewKeys.commands(later, temporary, 3)).isEmpty();
        }
    }
}
