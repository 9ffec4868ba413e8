package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.ChapSecret;
import io.mirach.model.ClusterLevel;
import io.mirach.model.HostSecrets;
import io.mirach.model.alert.AlertTarget;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.SsoSettings;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.alert.SealedTargets;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.server.metadata.trust.SealingKey;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.metadata.trust.Sso;
import io.mirach.tls.Pem;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A cluster that has secrets in plain text reaches level 7. */
class SealCommandTest {
    private static final UUID ID = new UUID(0, 7);
    private static final String[] PLAIN = {
        "the CA's key", "the client's secret", "secret.test", "DHHC"
    };

    private final KeyPair node = Pem.newKey();
    private final String digest = Sha256.ofKey(node.getPublic());
    private final SealingKey key = SealingKey.random();
    private final AlertTarget target = AlertCommandTest.webhook("chat", "1");
    private final HostSecrets host =
            new HostSecrets(ChapSecret.random(), Optional.of(ChapSecret.random()));
    private final Map<String, byte[]> stored = new HashMap<>();
    private MetaState state;

    @BeforeEach
    void raise() throws ReflectiveOperationException {
        SsoSettings settings =
                new FilledRecords(
                                Map.of(
                                        "SsoSettings.issuer",
                                        "https://id.test",
                                        "SsoRule.role",
                                        Role.PROJECT_USER))
                        .of(SsoSettings.class);
        MetaState formed = MetaFixtures.secured(ClusterLevel.SAFE_DEFAULTS, true);
        state =
                MetaTransition.apply(formed, new AlertCommand.Add(target, false))
                        .next()
                        .with(
                                Security.of(
                                                ID,
                                                true,
                                                new Authority("", "", PLAIN[0], Optional.empty()),
                                                Map.of(digest, Grant.ofNode("a")))
                                        .withSso(
                                                Optional.of(
                                                        new Sso(
                                                                ID,
                                                                settings,
                                                                Optional.of(PLAIN[1])))))
                        .withHostSecrets(formed.hostSecrets().plus(ID, StoredHostSecrets.of(host)));
        MetaRecords.all(state)
                .forEachRemaining(record -> stored.put(record.getKey(), record.getValue()));
        assertThat(log(share(key))).isEqualTo(ErrorCode.OK);
    }

    private SealCommand share(SealingKey shared) {
        return new SealCommand.ShareKey(
                shared.id(), Map.of(digest, shared.copyFor(node.getPublic())));
    }

    /** Through the log's format, and into the store's. */
    private ErrorCode log(SealCommand command) {
        ByteBuf entry = MetaCommandCodec.encodeNew(command);
        assertThat(entry.toString(StandardCharsets.UTF_8)).doesNotContain(PLAIN);
        MetaTransition done = MetaTransition.apply(state, MetaCommandCodec.decode(entry));
        entry.release();
        stored.putAll(MetaRecords.between(state, done.next()).puts());
        state = done.next();
        return done.reply().code();
    }

    private String storedText() {
        return stored.values().stream()
                .map(value -> new String(value, StandardCharsets.UTF_8))
                .toList()
                .toString();
    }

    @Test
    void theStoreKeepsNoPlainTextAndANodesKeyOpensEverything() {
        assertThat(storedText()).contains(PLAIN);

        assertThat(log(SealCommand.SealSecrets.of(state, key).orElseThrow()))
                .isEqualTo(ErrorCode.OK);

        assertThat(storedText()).doesNotContain(PLAIN);
        assertThat(SealCommand.SealSecrets.of(state, key)).isEmpty();
        MetaRecords.Loader loader = new MetaRecords.Loader();
        stored.forEach(loader::add);
        MetaState loaded = loader.state();
        Security security = loaded.security().orElseThrow();
        SealingKey own =
                SealingKey.ofCopy(
                        security.sealing().orElseThrow().copies().get(digest), node.getPrivate());
        assertThat(own.open(security.authority().privateKey())).isEqualTo(PLAIN[0]);
        assertThat(security.sso().flatMap(Sso::clientSecret).map(own::open)).contains(PLAIN[1]);
        assertThat(loaded.alerts().get("chat").sealed().map(own::open).map(SealedTargets::parse))
                .contains(target);
        assertThat(loaded.hostSecrets().get(ID).openedBy(own::open)).isEqualTo(host);
        assertThat(loaded.hostSecrets().get(ID))
                .as("a repeated mapping fences nobody")
                .isEqualTo(StoredHostSecrets.of(host).sealedBy(own::seal));
    }

    @Test
    void secretsThatMayHaveChangedMeanwhileAreNotOverwritten() {
        SealCommand late = SealCommand.SealSecrets.of(state, key).orElseThrow();
        state =
                state.audited(
                        List.of(AuditEvent.of(Caller.local("root", "a"), "rotate", "", "OK", 1)),
                        100);

        assertThat(log(late)).isEqualTo(ErrorCode.CONFLICT);
    }

    @Test
    void aKeyIsReplacedOnlyOnceNoTrustedNodeHasIt() {
        SealingKey next = SealingKey.random();
        assertThat(log(share(next))).isEqualTo(ErrorCode.CONFLICT);

        state = state.with(state.security().orElseThrow().grant("new", Grant.ofNode("a"), true, 0));

        assertThat(log(share(next))).as("to a revoked key").isEqualTo(ErrorCode.CONFLICT);
        assertThat(log(new SealCommand.ShareKey(next.id(), Map.of("new", "copy"))))
                .isEqualTo(ErrorCode.OK);
        assertThat(state.security().orElseThrow().sealing().orElseThrow().hasLost(key.seal("old")))
                .isTrue();
    }

    @Test
    void noOtherKeyOpensASecretOrACopy() {
        assertThatThrownBy(() -> SealingKey.random().open(key.seal("secret")))
                .isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(
                        () ->
                                SealingKey.ofCopy(
                                        key.copyFor(node.getPublic()), Pem.newKey().getPrivate()))
                .isInstanceOf(IllegalStateException.class);
    }
}
