package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.key.KeyVersion;
import io.mirach.key.KeyWrapper;
import io.mirach.key.TransitKeys;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.model.backup.WrappedKey;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.key.MasterKeyAdmin;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.keys.KeyProbes;
import io.mirach.server.keys.KeyService;
import io.mirach.server.time.AgreedClocks;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The key service returns to its backup, and gives the numbers that it has lost to other keys. */
class RestoredVaultTest {
    private static final String KEY = "master-" + "a".repeat(32);

    private final List<String> versions = new CopyOnWriteArrayList<>(List.of("first"));
    private final KeyService service = new KeyService(Optional.of(new Vault()), new Random(1));
    private final NodeObservations seen = new NodeObservations(System::nanoTime, () -> 3);
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private DirectMetaLog log;
    private MasterKeyAdmin admin;

    private final class Vault implements KeyWrapper {
        @Override
        public WrappedKey wrap(String key, byte[] plain) {
            return wrapped(versions.size(), HexFormat.of().formatHex(plain));
        }

        @Override
        public WrappedKey wrapLike(WrappedKey sample, byte[] plain) {
            return wrapped(versionOf(sample).rank(), HexFormat.of().formatHex(plain));
        }

        @Override
        public KeyVersion versionOf(WrappedKey wrapped) {
            return TransitKeys.versionIn(wrapped);
        }

        @Override
        public byte[] unwrap(WrappedKey wrapped) {
            int version = versionOf(wrapped).rank();
            if (version > versions.size()
                    || !wrapped.wrapped().endsWith(versions.get(version - 1))) {
                throw new MirachException(ErrorCode.NO_SUCH_KEY, "authentication failed");
            }
            return new byte[VolumeKey.BYTES];
        }

        @Override
        public Optional<String> absence(String key) {
            return Optional.empty();
        }
    }

    private WrappedKey wrapped(int version, String plain) {
        return new WrappedKey(
                KEY,
                "vault:v" + version + ":" + versions.get(version - 1),
                WrappedKey.checkOf(plain));
    }

    @BeforeEach
    void encryptUnderTwoVersions() {
        MetaState first = MetaFixtures.secured(ClusterLevel.OLDEST_SERVING, true);
        MetaGroup meta = new MetaGroup(() -> Optional.of(log), null);
        ClusterMap map = new ClusterMap(first.image().orElseThrow(), timer);
        meta.reached(first, 0);
        log =
                new DirectMetaLog(
                        first,
                        state -> {
                            meta.reached(state, 0);
                            map.publish(state.image().orElseThrow());
                        });
        var clock = AgreedClocks.following(Instant::now);
        var leader =
                new MetaLeader(map, meta, seen, null, null, clock, null)
                        .as(Caller.local("root", "node-1"), "");
        admin = new MasterKeyAdmin(leader, service, seen.keyTroubles(), clock);
        log.log(new KeyCommand.AddMasterKey("default", wrapped(1, "sample"))).orThrow();
        check();
        log.log(new KeyCommand.EncryptProject("default")).orThrow();
        create("old");
        versions.add("second");
        admin.rotate(KEY);
        check();
    }

    @AfterEach
    void close() {
        service.close();
        timer.shutdownNow();
    }

    private void check() {
        String check = log.state().masterKeys().named(KEY).latestSample().check();
        log.log(new KeyCommand.CheckMasterKey(KEY, check)).orThrow();
    }

    private VolumeId create(String name) {
        var options = VolumeKey.replace(VolumeOptions.DEFAULT, admin.newKey("default"));
        var order =
                new VolumeCommand.CreateVolume(
                        name,
                        1 << 20,
                        Volume.MIN_EXTENT_BYTES,
                        MetaFixtures.slots(),
                        0,
                        options,
                        VolumeLabels.NONE,
                        Optional.empty());
        return new VolumeId(log.log(order).orThrow().id());
    }

    @Test
    void aRotationWithoutANewerVersionIsRefused() {
        assertThatThrownBy(() -> admin.rotate(KEY)).hasMessageContaining("has v2 already");
        versions.set(1, "other");
        assertThatThrownBy(() -> admin.rotate(KEY)).hasMessageContaining("has v2 already");
    }

    @Test
    void aRotationPastALostVersionIsRefusedWhileAVolumeNeedsThat() {
        VolumeId lost = create("lost");
        versions.set(1, "other");
        versions.add("third");
        assertThatThrownBy(() -> admin.rotate(KEY)).hasMessageContaining("volume lost");
        log.log(new VolumeCommand.DeleteVolumeAndSnapshots(lost, 0)).orThrow();
        assertThat(admin.rotate(KEY).uncheckedVersion()).contains("v3");
    }

    /** As release 0.6.0 has allowed it. */
    @Test
    void aVolumeUnderTheFirstOfTwoEqualNumbersIsReported() {
        create("lost");
        versions.set(1, "other");
        log.log(new KeyCommand.AddMasterKeyVersion(wrapped(2, "again"))).orThrow();
        check();
        create("new");
        new KeyProbes(service, seen, null).tend(log.state());
        await().until(() -> seen.keyTroubles().all().containsKey(KEY));
        assertThat(seen.keyTroubles().all().get(KEY)).hasMessageContaining("volume lost");
    }
}
