package io.mirach.server.admin.node;

import io.mirach.admin.AddDiskRequest;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ClusterCalls;
import io.mirach.admin.DiskClient;
import io.mirach.admin.DiskDutyRequest;
import io.mirach.admin.DiskView;
import io.mirach.admin.disk.DiskEncryptionCalls;
import io.mirach.admin.disk.DiskEncryptionView;
import io.mirach.admin.disk.RecoveryKeyRequest;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.DataDir;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.health.DiskEncryptionReport;
import io.mirach.server.admin.leader.DiskReports;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.admin.leader.Outlook;
import io.mirach.server.cluster.observation.DiskReport;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.DiskCommand;
import io.mirach.server.metadata.TrustCommand;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * What administrators do with single disks; for the meta leader. Blocks: called on the HTTP
 * server's threads only. Thread-safe.
 */
public final class DiskAdmin {
    private static final long OPENING_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long POLL_MS = 100;

    private final MetaLeader leader;
    private final NodeAdmin nodes;
    private final NodeObservations seen;
    private final Outlook outlook;

    public DiskAdmin(MetaLeader leader, NodeAdmin nodes, NodeObservations seen, Outlook outlook) {
        this.leader = leader;
        this.nodes = nodes;
        this.seen = seen;
        this.outlook = outlook;
    }

    public List<DiskView> all() throws InterruptedException {
        return reports().all();
    }

    public List<DiskView> of(String name) throws InterruptedException {
        return reports().of(node(name));
    }

    /**
     * The node prepares the folder, then the map lists it. Repeated after an interruption it goes
     * on.
     */
    public DiskView add(String name, AddDiskRequest request) throws InterruptedException {
        // The disk is formatted before the change is logged.
        leader.requireLevel(ClusterLevel.OLDEST_SERVING, "adding a disk");
        leader.awaitObserved();
        StorageNode node = node(name);
        if (!seen.isUp(name)) {
            throw new MirachException(ErrorCode.CONFLICT, "node '" + name + "' is down")
                    .withRemedy("start it, and repeat this");
        }
        AdminClient client = leader.clientOf(node.httpAddress());
        // Without DNS, its last known address may have gone to another node.
        if (!client.node().name().equals(name)) {
            throw new MirachException(
                    ErrorCode.UNREACHABLE, "another node answers at " + node.httpAddress());
        }
        if (nodes.requiresEncryption()) {
            DiskEncryptionCalls.requireEncrypted(client, request.path());
        }
        if (leader.isDryRun()) {
            client.calls().dryRun(List.of(ClusterCalls.prepareDisk(request)));
        }
        leader.stopIfDryRun();
        DataDir dir = new DiskClient(client).prepare(request);
        leader.change(new DiskCommand.AddDisk(name, dir, request.path()));
        long end = Scheduler.nanoTime() + OPENING_NANOS;
        while (!hasOpened(name, dir.id())
                && leader.isThisNode()
                && Scheduler.nanoTime() - end < 0) {
            seen.awaitNews(POLL_MS);
        }
        return reports().of(node(name), dir.id());
    }

    private boolean hasOpened(String name, UUID dir) {
        return seen.of(name).stream()
                .flatMap(heartbeat -> heartbeat.disks().stream())
                .filter(disk -> disk.dataDir().equals(Optional.of(dir)))
                .anyMatch(
                        disk ->
                                disk.state() == DiskReport.State.SERVING
                                        || disk.state() == DiskReport.State.FAILED);
    }

    public DiskView setDuty(String name, String id, DiskDutyRequest request)
            throws InterruptedException {
        leader.awaitReady();
        UUID dir = dir(name, id);
        leader.change(new DiskCommand.DrainDisk(name, dir, request.draining()));
        return reports().of(node(name), dir);
    }

    public void remove(String name, String id) throws InterruptedException {
        leader.awaitReady();
        UUID dir = dir(name, id);
        // The map alone does not tell: a replica that has moved may still vote.
        reports().of(node(name), dir).requireEmpty();
        nodes.requireNoneReplaced(leader.readyImage(), name, Set.of(dir));
        leader.change(new DiskCommand.RemoveDisk(name, dir));
    }

    public DiskEncryptionView encryption() throws InterruptedException {
        leader.awaitObserved();
        ClusterImage image = leader.readyImage();
        return DiskEncryptionReport.of(leader.state(), image, seen::of).view();
    }

    public void setRecoveryKey(RecoveryKeyRequest request) {
        leader.awaitReady();
        leader.change(new TrustCommand.SetRecoveryKey(request.publicKey()));
    }

    private DiskReports reports() throws InterruptedException {
        leader.awaitObserved();
        return new DiskReports(leader.readyImage(), seen, outlook);
    }

    private StorageNode node(String name) {
        return NodeAdmin.require(leader.readyImage(), name);
    }

    private UUID dir(String name, String id) {
        return node(name).dataDirs().stream()
                .map(DataDir::id)
                .filter(dir -> dir.toString().equalsIgnoreCase(id))
                .findFirst()
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.NO_SUCH_DISK,
                                                "node '"
                                                        + name
                                                        + "' has no disk with the id '"
                                                        + id
                                                        + "'")
                                        .withRemedy("mirach disk ls " + name));
    }
}
