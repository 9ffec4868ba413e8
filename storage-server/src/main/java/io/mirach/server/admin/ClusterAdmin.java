package io.mirach.server.admin;

import io.mirach.admin.ClusterView;
import io.mirach.server.cluster.AttachmentTerms;
import io.mirach.server.cluster.ChangedBlocks;
import io.mirach.server.cluster.ClusterMap;
import io.mirach.server.cluster.ClusterService;
import io.mirach.server.cluster.HeartbeatReply;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.NodeObservations;
import io.mirach.server.cluster.StoredBytesSurvey;
import io.mirach.server.maintenance.Scrubs;
import io.mirach.server.maintenance.Verification;
import java.time.Clock;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * The parts of the admin API of a node that belongs to a cluster. Everything but {@link #cluster}
 * is for the meta leader. Wiring only. Thread-safe.
 */
public final class ClusterAdmin {
    private final MetaLeader leader;
    private final StatusAdmin statusAdmin;
    private final NodeAdmin nodeAdmin;
    private final GatewayAdmin gatewayAdmin;
    private final ScrubAdmin scrubAdmin;
    private final RecoveryAdmin recoveryAdmin;
    private final VolumeAdmin volumeAdmin;
    private final SnapshotAdmin snapshotAdmin;
    private final CloneAdmin cloneAdmin;
    private final TrashAdmin trashAdmin;
    private final AccessAdmin accessAdmin;
    private final ProjectAdmin projectAdmin;

    /**
     * @param lastAnswer what the meta leader last said to this node
     */
    public ClusterAdmin(
            ClusterMap map,
            MetaGroup meta,
            NodeObservations observations,
            AttachmentTerms terms,
            ClusterService service,
            StoredBytesSurvey survey,
            ChangedBlocks changedBlocks,
            Verification verification,
            Scrubs scrubs,
            Outlook outlook,
            Supplier<Optional<HeartbeatReply>> lastAnswer,
            Clock clock) {
        this.leader = new MetaLeader(map, meta, observations, terms, scrubs, clock);
        this.statusAdmin =
                new StatusAdmin(leader, observations, service.upgrade(), survey, lastAnswer, clock);
        this.nodeAdmin = new NodeAdmin(leader, statusAdmin, outlook, clock);
        this.gatewayAdmin = new GatewayAdmin(leader, observations);
        this.scrubAdmin = new ScrubAdmin(leader, verification, clock);
        this.recoveryAdmin = new RecoveryAdmin(leader, observations, clock, UUID::randomUUID);
        Creations creations = new Creations(leader);
        this.volumeAdmin = new VolumeAdmin(leader, creations, observations, survey, outlook, clock);
        this.snapshotAdmin = new SnapshotAdmin(leader, creations, changedBlocks, clock);
        this.cloneAdmin = new CloneAdmin(leader, creations, volumeAdmin, snapshotAdmin, clock);
        this.trashAdmin = new TrashAdmin(leader, volumeAdmin);
        this.accessAdmin = new AccessAdmin(leader, gatewayAdmin, service, observations, terms);
        this.projectAdmin = new ProjectAdmin(leader);
    }

    /** The cluster as this node knows it. */
    public ClusterView cluster() {
        return statusAdmin.cluster();
    }

    /** What is in force. */
    int level() {
        leader.awaitReady();
        return leader.level().inForce();
    }

    boolean leads() {
        return leader.isThisNode();
    }

    StatusAdmin statusAdmin() {
        return statusAdmin;
    }

    NodeAdmin nodeAdmin() {
        return nodeAdmin;
    }

    GatewayAdmin gatewayAdmin() {
        return gatewayAdmin;
    }

    ScrubAdmin scrubAdmin() {
        return scrubAdmin;
    }

    RecoveryAdmin recoveryAdmin() {
        return recoveryAdmin;
    }

    VolumeAdmin volumeAdmin() {
        return volumeAdmin;
    }

    SnapshotAdmin snapshotAdmin() {
        return snapshotAdmin;
    }

    CloneAdmin cloneAdmin() {
        return cloneAdmin;
    }

    TrashAdmin trashAdmin() {
        return trashAdmin;
    }

    AccessAdmin accessAdmin() {
        return accessAdmin;
    }

    ProjectAdmin projectAdmin() {
        return projectAdmin;
    }
}
