package io.mirach.server.admin.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.StatusView.Reason;
import io.mirach.admin.access.SecurityView;
import io.mirach.admin.disk.DiskEncryptionView.Disk;
import io.mirach.admin.disk.DiskEncryptionView.Protection;
import io.mirach.model.ClusterLevel;
import io.mirach.server.TestRecords;
import io.mirach.server.cluster.observation.DiskReport;
import io.mirach.server.cluster.observation.DiskReport.Luks;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaRecovery;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.security.RecoveryKeys;
import io.mirach.tls.RecoveryKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DiskEncryptionReportTest {
    private static final RecoveryKey KEY = RecoveryKeys.publicHalf(1);
    private static final String OTHER = RecoveryKeys.publicHalf(2).id();
    private static final SecurityView CLOSED =
            new SecurityView(SecurityView.State.CLOSED, List.of());

    private final Map<String, NodeHeartbeat> heard = new HashMap<>();

    private static MetaState state(boolean recovered, Optional<RecoveryKey> key) {
        Security plain =
                Security.of(
                        MetaFixtures.CLUSTER,
                        true,
                        new Authority("", "", "", Optional.empty()),
                        Map.of());
        MetaState open =
                MetaFixtures.stateOf(
                        MetaFixtures.after(MetaFixtures.form()).image().orElseThrow(),
                        Optional.of(
                                        new MetaRecovery(
                                                "n",
                                                1,
                                                true,
                                                Optional.of(2L),
                                                Map.of(),
                                                key.isPresent()))
                                .filter(any -> recovered));
        return MetaTransition.apply(
                        open,
                        new TrustCommand.Secure(
                                key.map(RecoveryKey::pem)
                                        .map(plain::withRecoveryKey)
                                        .orElse(plain)))
                .next();
    }

    private void hear(int node, String fileSystem, Optional<Luks> luks) {
        DiskReport disk =
                new DiskReport(
                        Optional.of(MetaFixtures.dir(node)),
                        "/d" + node,
                        "",
                        fileSystem,
                        DiskReport.State.SERVING,
                        "",
                        "ssd",
                        luks);
        heard.put(
                MetaFixtures.node(node).name(),
                TestRecords.heartbeat(
                                MetaFixtures.node(node), ClusterLevel.NEWEST, ClusterLevel.NEWEST)
                        .withDisks(List.of(disk)));
    }

    private void hear(int node, Optional<String> recoveryKey) {
        hear(node, "/dev/a", Optional.of(new Luks(recoveryKey)));
    }

    private DiskEncryptionReport report(MetaState state) {
        return DiskEncryptionReport.of(
                state, state.image().orElseThrow(), name -> Optional.ofNullable(heard.get(name)));
    }

    @Test
    void statusNamesWhatTheRecoveryKeyDoesNotOpen() {
        hear(1, Optional.of(OTHER));
        hear(2, Optional.empty());
        hear(3, "/dev/a", Optional.empty());
        DiskEncryptionReport report = report(state(false, Optional.of(KEY)));

        assertThat(report.view().disks())
                .extracting(Disk::protection)
                .containsExactly(Protection.STALE, Protection.OWN_LUKS, Protection.UNENCRYPTED);
        assertThat(report.reasons())
                .extracting(Reason::code)
                .containsExactly("DISK_NOT_ENCRYPTED", "RECOVERY_KEY_STALE");
        assertThat(report.reasons().get(1).detail()).contains("/d1", OTHER, KEY.id());
        assertThat(report.completing(CLOSED).warnings()).singleElement().asString().contains("/d2");
    }

    @Test
    void aDiskThatNobodyHasSeenIsNotCalledUnencrypted() {
        hear(2, "", Optional.empty());

        assertThat(report(state(false, Optional.of(KEY))).view().disks())
                .extracting(Disk::protection)
                .containsOnly(Protection.UNKNOWN);
    }

    @Test
    void aClusterWithoutTheFeatureIsToldNothing() {
        hear(1, Optional.empty());
        hear(2, "/dev/a", Optional.empty());
        DiskEncryptionReport report = report(state(true, Optional.empty()));

        assertThat(report.reasons()).isEmpty();
        assertThat(report.completing(CLOSED)).isEqualTo(CLOSED);
    }

    @Test
    void aRecoveryThatMayHaveLostTheKeyIsReported() {
        hear(1, Optional.of(KEY.id()));
        assertThat(report(state(false, Optional.of(KEY))).reasons()).isEmpty();
        assertThat(report(state(true, Optional.empty())).reasons())
                .extracting(Reason::code)
                .containsExactly("RECOVERY_KEY_MISSING");

        hear(2, Optional.of(OTHER));
        DiskEncryptionReport older = report(state(true, Optional.of(KEY)));
        assertThat(older.view().inDoubt()).isTrue();
        assertThat(older.reasons())
                .noneMatch(reason -> reason.remedy().contains("rewrap"))
                .extracting(Reason::code)
                .containsExactly("RECOVERY_KEY_IN_DOUBT", "RECOVERY_KEY_STALE");

        MetaState told =
                MetaTransition.apply(
                                state(true, Optional.of(KEY)),
                                new TrustCommand.SetRecoveryKey(KEY.pem()))
                        .next();
        assertThat(report(told).view().inDoubt()).isFalse();
    }
}
