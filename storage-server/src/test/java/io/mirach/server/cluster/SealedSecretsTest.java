package io.mirach.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.Attachment;
import io.mirach.model.ChapSecret;
import io.mirach.model.ClusterLevel;
import io.mirach.model.HostOrder;
import io.mirach.model.HostSecrets;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.model.alert.AlertTarget;
import io.mirach.model.alert.MailSettings;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Sha256;
import io.mirach.server.metadata.AlertCommand;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.HostCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.metadata.SealCommand;
import io.mirach.server.metadata.StoredHostSecrets;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.metadata.trust.SealingKey;
import io.mirach.tls.Keyring;
import java.nio.file.Path;
import java.security.PublicKey;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster has just reached level 7, and has its first sealing key. */
class SealedSecretsTest {
    private static final String HOST = "nqn.2026-01.com.example:host";
    private static final VolumeId DB = new VolumeId(1);

    private final SealingKey key = SealingKey.random();
    private MetaState state = MetaFixtures.secured(ClusterLevel.SAFE_DEFAULTS, true);
    private SealedSecrets secrets;

    @BeforeEach
    void shareKey(@TempDir Path folder) {
        Keyring keyring = Keyring.open(folder);
        PublicKey own = keyring.makeKey().getPublic();
        String digest = Sha256.ofKey(own);
        log(new TrustCommand.AddToken(digest, Grant.ofNode("node-1"), 0));
        log(new SealCommand.ShareKey(key.id(), Map.of(digest, key.copyFor(own))));
        secrets = new SealedSecrets(keyring, () -> state);
    }

    private void log(MetaCommand command) {
        MetaTransition done = MetaTransition.apply(state, command);
        done.reply().orThrow();
        state = done.next();
    }

    private void sealAll() {
        log(SealCommand.SealSecrets.of(state, key).orElseThrow());
    }

    private Optional<HostOrder> mapping() {
        return state.image().orElseThrow().accessTo(DB).orderOf(HOST);
    }

    private void map(StoredHostSecrets stored) {
        var order =
                (HostCommand.Order)
                        MetaFixtures.orderHost(DB, HOST, Attachment.Mode.READ_WRITE, false, "hv");
        log(new HostCommand.OrderWithSecrets(order, stored));
    }

    @Test
    void aMappingThatIsRepeatedDuringTheRaiseFencesNobody() {
        HostSecrets plain = new HostSecrets(ChapSecret.random(), Optional.empty());
        log(new GroupCommand.ActivateGroup(new PlacementGroupId(1)));
        log(MetaFixtures.create("db"));
        log(new VolumeCommand.VolumeOpened(DB));
        log(new NodeCommand.AddGateway(MetaFixtures.nvmeGateway("hv")));
        map(StoredHostSecrets.of(plain));
        Optional<HostOrder> before = mapping();

        assertThatThrownBy(() -> secrets.seal(plain, before)).hasMessageContaining("encrypted");
        sealAll();
        map(secrets.seal(plain, before));

        assertThat(mapping()).isEqualTo(before);
    }

    @Test
    void mailWithoutAPasswordNeedsNoKey() {
        var mail =
                new MailSettings(
                        "relay.test",
                        25,
                        MailSettings.Tls.STARTTLS,
                        "mirach@example.org",
                        List.of("ops@example.org"),
                        Optional.empty(),
                        Optional.empty());
        Optional<String> none = Optional.empty();
        log(
                new AlertCommand.Add(
                        new AlertTarget("mail", Optional.of(mail), none, none, none), false));

        sealAll();

        assertThat(new SealedSecrets(Keyring.NONE, () -> state).withOpenAlerts().alerts())
                .containsKey("mail");
    }
}
