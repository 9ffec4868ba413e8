package io.mirach.server.simulation;

import io.mirach.admin.backup.DestroyedKeysRequest;
import io.mirach.admin.backup.KeyCheckRequest;
import io.mirach.admin.key.AddMasterKeyRequest;
import io.mirach.admin.key.ShredProjectRequest;
import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.VolumeKey;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.simulation.world.World;
import io.netty.buffer.ByteBuf;
import java.util.Map;
import java.util.Optional;

/**
 * Encrypts the default project, rotates and disables its master key, seals the key service, and
 * shreds the project at the end.
 */
final class KeyAdministrator {
    private static final String PROJECT = VolumeLabels.DEFAULT_PROJECT;
    private static final String KEY = WrappedKey.MASTER + "-" + "1".repeat(32);

    private final SimulatedCluster cluster;
    private final World world;

    KeyAdministrator(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.world = cluster.world;
    }

    /** Call it until it returns true. */
    boolean encrypt() {
        cluster.vault.addVersion(KEY);
        return cluster.order(
                                "add " + KEY,
                                api -> api.masterKeys().add(new AddMasterKeyRequest(KEY, PROJECT)))
                        == ErrorCode.OK
                && check() == ErrorCode.OK
                && cluster.order("encrypt", api -> api.masterKeys().encrypt(PROJECT))
                        == ErrorCode.OK;
    }

    private ErrorCode check() {
        return cluster.order(
                "check " + KEY,
                api ->
                        api.masterKeys()
                                .check(
                                        KEY,
                                        new KeyCheckRequest(
                                                Vault.plainOf(
                                                        api.masterKeys().all().get(0).sample()),
                                                Optional.empty())));
    }

    void act() {
        world.pause(world.random().nextLong(8 * World.SECOND));
        switch (world.random().nextInt(5)) {
            case 0 -> {
                cluster.vault.addVersion(KEY);
                cluster.order("rotate " + KEY, api -> api.masterKeys().rotate(KEY));
            }
            case 1 -> check();
            case 2 -> {
                cluster.vault.sealed = true;
                world.pause(world.random().nextLong(4 * World.SECOND));
                cluster.vault.sealed = false;
            }
            case 3 -> {
                cluster.order("disable " + KEY, api -> api.masterKeys().disable(KEY));
                world.pause(world.random().nextLong(2 * World.SECOND));
                enable();
            }
            default -> enable();
        }
    }

    /** As the manual asks after a recovery. Call it until it returns true. */
    boolean enable() {
        return cluster.order("enable " + KEY, api -> api.masterKeys().enable(KEY)) == ErrorCode.OK;
    }

    /** Call it until it returns true. */
    boolean shred() {
        return cluster.order(
                        "shred",
                        api -> {
                            long erasure =
                                    api.masterKeys()
                                            .shred(PROJECT, new ShredProjectRequest(true, false))
                                            .id();
                            cluster.vault.destroy(KEY);
                            api.keys()
                                    .certify(
                                            erasure, new DestroyedKeysRequest(Map.of(KEY, "gone")));
                        })
                == ErrorCode.OK;
    }

    static boolean isDisabled(MetaState state) {
        return state.masterKeys().all().anyMatch(key -> key.disabledAtMs().isPresent());
    }

    /**
     * Every volume has its key, also one that a recovery has found, and nobody uses it while that
     * is disabled.
     */
    static void check(World world, MetaState state) {
        ClusterImage map = state.image().orElseThrow();
        for (Volume volume : map.volumes().values()) {
            world.check(VolumeKey.of(volume).isPresent(), () -> volume.name() + " has no data key");
            world.check(
                    !isDisabled(state) || map.accessTo(volume.id()).held().findAny().isEmpty(),
                    () -> volume.name() + " is attached though its key is disabled");
        }
    }

    /** A guest's block repeats one number, and a write command ends with its data. */
    static void checkWrite(World world, ByteBuf command) {
        long last = command.getLong(command.writerIndex() - Long.BYTES);
        world.check(
                last == 0 || last != command.getLong(command.writerIndex() - 2 * Long.BYTES),
                () -> "a node got plaintext");
    }
}
