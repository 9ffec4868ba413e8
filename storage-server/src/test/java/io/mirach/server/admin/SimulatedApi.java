package io.mirach.server.admin;

import io.mirach.model.trust.Caller;
import io.mirach.server.admin.access.GrantAdmin;
import io.mirach.server.admin.access.ProjectAdmin;
import io.mirach.server.admin.alert.AlertAdmin;
import io.mirach.server.admin.backup.KeyAdmin;
import io.mirach.server.admin.gateway.AccessAdmin;
import io.mirach.server.admin.gateway.GatewayAdmin;
import io.mirach.server.admin.gateway.HostAdmin;
import io.mirach.server.admin.health.StatusAdmin;
import io.mirach.server.admin.key.MasterKeyAdmin;
import io.mirach.server.admin.node.DiskAdmin;
import io.mirach.server.admin.node.NodeAdmin;
import io.mirach.server.admin.node.RecoveryAdmin;
import io.mirach.server.admin.node.ScrubAdmin;
import io.mirach.server.admin.pool.MoveAdmin;
import io.mirach.server.admin.pool.PoolAdmin;
import io.mirach.server.admin.volume.CloneAdmin;
import io.mirach.server.admin.volume.DoubtAdmin;
import io.mirach.server.admin.volume.SnapshotAdmin;
import io.mirach.server.admin.volume.TrashAdmin;
import io.mirach.server.admin.volume.VolumeAdmin;

/** What the HTTP routes call for one request, without HTTP. */
public final class SimulatedApi {
    private final ClusterAdmin admin;

    public SimulatedApi(ClusterAdmin node, Caller caller, String action) {
        this.admin = node.as(caller, action);
    }

    public boolean leads() {
        return admin.leads();
    }

    public VolumeAdmin volumes() {
        return admin.volumeAdmin();
    }

    public SnapshotAdmin snapshots() {
        return admin.snapshotAdmin();
    }

    public CloneAdmin clones() {
        return admin.cloneAdmin();
    }

    public DoubtAdmin doubts() {
        return admin.doubtAdmin();
    }

    public TrashAdmin trash() {
        return admin.trashAdmin();
    }

    public AccessAdmin access() {
        return admin.accessAdmin();
    }

    public HostAdmin hosts() {
        return admin.hostAdmin();
    }

    public GatewayAdmin gateways() {
        return admin.gatewayAdmin();
    }

    public GrantAdmin grants() {
        return admin.grantAdmin();
    }

    public ProjectAdmin projects() {
        return admin.projectAdmin();
    }

    public NodeAdmin nodes() {
        return admin.nodeAdmin();
    }

    public DiskAdmin disks() {
        return admin.diskAdmin();
    }

    public PoolAdmin pools() {
        return admin.poolAdmin();
    }

    public MoveAdmin moves() {
        return admin.moveAdmin();
    }

    public MasterKeyAdmin masterKeys() {
        return admin.masterKeyAdmin();
    }

    public KeyAdmin keys() {
        return admin.keyAdmin();
    }

    public AlertAdmin alerts() {
        return admin.alertAdmin();
    }

    public ScrubAdmin scrubs() {
        return admin.scrubAdmin();
    }

    public StatusAdmin status() {
        return admin.statusAdmin();
    }

    public RecoveryAdmin recovery() {
        return admin.recoveryAdmin();
    }

    public void endRecovery() throws InterruptedException {
        admin.endRecovery();
    }
}
