package io.mirach.admin;

import io.mirach.model.SnapshotName;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.UUID;

/**
 * The paths of the admin API. A path parameter stands in braces, as routers want it; {@link #path}
 * fills it in.
 */
public final class Routes {
    /** GET {@link NodeView}. Answered before the node is initialised too. */
    public static final String NODE = "/v1/node";

    /** GET the description of all routes, in OpenAPI 3.1. */
    public static final String OPENAPI = "/v1/openapi.json";

    /** POST {@link NodeInitRequest} -> {@link NodeView}. From node to node. */
    public static final String NODE_INIT = "/v1/node/init";

    /** POST {@link InitRequest} -> {@link ClusterView}. */
    public static final String CLUSTER_INIT = "/v1/cluster/init";

    /** GET {@link ClusterView}. */
    public static final String CLUSTER = "/v1/cluster";

    /** GET OverviewView. This and the following are in {@link io.mirach.admin.watch}. */
    public static final String OVERVIEW = "/v1/overview";

    /** GET TopologyView. */
    public static final String TOPOLOGY = "/v1/topology";

    /** GET HistoryView. */
    public static final String HISTORY = "/v1/history";

    /** GET FoundVolumes. */
    public static final String SEARCH_VOLUMES = "/v1/search/volumes";

    /** GET FoundEvents. */
    public static final String EVENTS = "/v1/events";

    /** GET FoundRecords. */
    public static final String SEARCH_AUDIT = "/v1/search/audit";

    /** GET HistoryView. */
    public static final String VOLUME_HISTORY = "/v1/volumes/{name}/history";

    /** GET VolumeHealthView. */
    public static final String VOLUME_HEALTH = "/v1/volumes/{name}/health";

    /** GET TreeView. */
    public static final String VOLUME_TREE = "/v1/volumes/{name}/tree";

    /** GET {@link io.mirach.load.ExplanationView}. */
    public static final String VOLUME_EXPLAIN = "/v1/volumes/{name}/explain";

    /** POST -> {@link UpgradeView}. Raises the level. */
    public static final String CLUSTER_UPGRADE = "/v1/cluster/upgrade";

    /**
     * At an admin socket: GET {@link ClusterRecoveryView}; POST {@link ClusterRecoverRequest} ->
     * the same. DELETE -> 204: all is checked.
     */
    public static final String CLUSTER_RECOVERY = "/v1/cluster/recovery";

    /**
     * POST FoundRequest -> FoundingView. This and the following are in {@link
     * io.mirach.admin.access}.
     */
    public static final String CLUSTER_FOUND = "/v1/cluster/found";

    /** POST RekeyRequest -> RekeyView. */
    public static final String CLUSTER_REKEY = "/v1/cluster/rekey";

    /** POST ResumeRequest, between nodes. */
    public static final String NODE_RESUME = "/v1/node/resume";

    /** POST ForceRequest -> SecurityView. */
    public static final String CLUSTER_SECURE = "/v1/cluster/secure";

    /** POST ForceRequest -> SecurityView. */
    public static final String CLUSTER_CLOSE = "/v1/cluster/close";

    /** POST ForceRequest -> SecurityView. */
    public static final String CLUSTER_REOPEN = "/v1/cluster/reopen";

    /** POST NodeJoinRequest -> FoundingView. */
    public static final String NODE_JOIN = "/v1/node/join";

    /** POST JoinRequest -> JoinView. */
    public static final String JOIN = "/v1/join";

    /** POST: what an unused join token grants. */
    public static final String JOIN_CHECK = "/v1/join/check";

    /** POST EnterRequest -> FoundingView. From node to node. */
    public static final String JOIN_NODE = "/v1/join/node";

    /** POST KeyRequest -> JoinView. */
    public static final String JOIN_BY_KEY = "/v1/join/key";

    /** GET CapacityView. */
    public static final String CAPACITY = "/v1/capacity";

    /** POST GrantRequest -> CodeView. */
    public static final String CODES = "/v1/codes";

    /** POST GrantRequest -> TokenView. */
    public static final String TOKENS = "/v1/tokens";

    /** POST -> RenewalView. DELETE -> 204. */
    public static final String OWN_TOKEN = "/v1/tokens/own";

    /** GET -> SessionView. POST SessionRequest -> SessionView. DELETE -> 204. */
    public static final String SESSION = "/v1/session";

    /** POST -> LoginLinkView. */
    public static final String SESSION_LINKS = "/v1/session/links";

    /** POST ClientRequest -> ClientView. */
    public static final String CLIENTS = "/v1/clients";

    /** GET array of AccessView. */
    public static final String ACCESS = "/v1/access";

    public static final String ACCESS_CONFIRM = "/v1/access/confirm";

    /** DELETE -> 204, also with {@code ?force=true}. */
    public static final String ACCESS_OF = "/v1/access/{kind}/{name}";

    /** GET AuthorityView; POST RotateRequest -> AuthorityView. */
    public static final String CA = "/v1/ca";

    /** GET array of AuditRecord. */
    public static final String AUDIT = "/v1/audit";

    /** GET AuditHeadsView. */
    public static final String AUDIT_HEADS = "/v1/audit/heads";

    /** GET {@link StatusView}. */
    public static final String STATUS = "/v1/status";

    /** GET {@link DfView}. */
    public static final String DF = "/v1/df";

    /** POST {@link DryRunRequest} -> 204, or the first refusal. */
    public static final String DRY_RUN = "/v1/dry-run";

    /** GET {@link SpaceView}. */
    public static final String SPACE = "/v1/space";

    /** GET array of {@link NodeSummary}; POST {@link AddNodeRequest} -> NodeSummary. */
    public static final String NODES = "/v1/nodes";

    /** DELETE -> 204. */
    public static final String NODE_OF_CLUSTER = "/v1/nodes/{name}";

    /** POST {@link NodeDutyRequest} -> {@link NodeSummary}. */
    public static final String NODE_DUTY = "/v1/nodes/{name}/duty";

    /** GET {@link LossView}. */
    public static final String NODE_LOSS = "/v1/nodes/{name}/loss";

    /** GET array of {@link DiskView}. */
    public static final String DISKS = "/v1/disks";

    /** GET array of {@link DiskView}; POST {@link AddDiskRequest} -> DiskView. */
    public static final String NODE_DISKS = "/v1/nodes/{name}/disks";

    /** DELETE -> 204. */
    public static final String DISK = "/v1/nodes/{name}/disks/{id}";

    /** POST {@link DiskDutyRequest} -> {@link DiskView}. */
    public static final String DISK_DUTY = "/v1/nodes/{name}/disks/{id}/duty";

    /** POST {@link AddDiskRequest} -> DataDir. From node to node. */
    public static final String NODE_PREPARE_DISK = "/v1/node/disks";

    /** GET {@link AdviceView}. */
    public static final String ADVICE = "/v1/advice";

    /** GET array of {@link PgView}. */
    public static final String PGS = "/v1/pgs";

    /** POST -> {@link VerificationOrder}. Ids are as in {@link PgView}. */
    public static final String PG_VERIFY = "/v1/pgs/{id}/verify";

    /** GET {@link VerificationView}. */
    public static final String PG_VERIFICATION = "/v1/pgs/{id}/verify/{digest}";

    /**
     * GET {@link RecoveryView}, also with {@code ?from=} or {@code ?empty=true}; POST {@link
     * RecoverRequest} -> RecoveryView; DELETE -> 204: what is left of before may be deleted.
     */
    public static final String PG_RECOVERY = "/v1/pgs/{id}/recovery";

    /** POST {@link ScrubRequest} -> 204. */
    public static final String PGS_SCRUB = "/v1/pgs/scrub";

    /** GET array of {@link VolumeView}; POST {@link CreateVolumeRequest} -> VolumeView. */
    public static final String VOLUMES = "/v1/volumes";

    /** GET {@link EncryptionView}. */
    public static final String VOLUME_ENCRYPTION = "/v1/volumes/{name}/encryption";

    /** POST {@link RenameRequest} -> {@link VolumeView}. */
    public static final String VOLUME_RENAME = "/v1/volumes/{name}/rename";

    /**
     * GET {@link VolumeView}; DELETE -> 204: to the trash, or at once with {@code ?now=true}. A
     * volume that has snapshots only with {@code ?with-snapshots=true}.
     */
    public static final String VOLUME = "/v1/volumes/{name}";

    /** POST {@link ResizeRequest} -> {@link VolumeView}. */
    public static final String VOLUME_SIZE = "/v1/volumes/{name}/size";

    /** POST {@link ScheduleRequest} -> {@link VolumeView}. */
    public static final String VOLUME_SCHEDULE = "/v1/volumes/{name}/schedule";

    public static final String VOLUME_SCHEDULE_PREVIEW = VOLUME_SCHEDULE + "/preview";

    /** POST {@link VolumeSettings} -> {@link VolumeView}. */
    public static final String VOLUME_SETTINGS = "/v1/volumes/{name}/settings";

    /**
     * POST {@link ExportRequest} -> {@link ExportView}; DELETE, also with {@code ?gateway=} -> 204.
     */
    public static final String VOLUME_EXPORT = "/v1/volumes/{name}/export";

    /** POST {@link DetachRequest} -> 204. */
    public static final String VOLUME_DETACH = "/v1/volumes/{name}/detach";

    /**
     * GET array of {@link SnapshotView}, of all volumes; POST {@link CreateSnapshotSetRequest} ->
     * array of SnapshotView.
     */
    public static final String SNAPSHOTS = "/v1/snapshots";

    /** GET array of {@link SnapshotView}; POST {@link CreateSnapshotRequest} -> SnapshotView. */
    public static final String VOLUME_SNAPSHOTS = "/v1/volumes/{name}/snapshots";

    /** GET {@link SnapshotView}; DELETE -> 204. */
    public static final String SNAPSHOT = "/v1/volumes/{name}/snapshots/{snapshot}";

    /**
     * GET {@link ChangesView}: what changed since, up to {@code ?to=} another snapshot or now, in
     * pages from {@code ?offset=} on.
     */
    public static final String SNAPSHOT_CHANGES = "/v1/volumes/{name}/snapshots/{snapshot}/changes";

    /** POST {@link RecordDigestRequest} -> {@link SnapshotView}. */
    public static final String SNAPSHOT_DIGEST = "/v1/volumes/{name}/snapshots/{snapshot}/digest";

    /** GET array of {@link ProjectView}. */
    public static final String PROJECTS = "/v1/projects";

    /** POST {@link io.mirach.model.Project.QuotaChange} -> {@link ProjectView}; DELETE -> 204. */
    public static final String PROJECT = "/v1/projects/{name}";

    /** GET array of {@link TrashedView}; DELETE -> 204: all of it is deleted for good. */
    public static final String TRASH = "/v1/trash";

    /** DELETE, also with {@code ?id=} -> 204: deleted for good. */
    public static final String TRASHED = "/v1/trash/{name}";

    /** POST {@link RestoreRequest} -> {@link VolumeView}. */
    public static final String TRASH_RESTORE = "/v1/trash/{name}/restore";

    /** POST {@link ProtectSnapshotRequest} -> {@link SnapshotView}. */
    public static final String SNAPSHOT_PROTECTION =
            "/v1/volumes/{name}/snapshots/{snapshot}/protection";

    /** POST {@link RollbackRequest} -> {@link VolumeView}. */
    public static final String SNAPSHOT_ROLLBACK =
            "/v1/volumes/{name}/snapshots/{snapshot}/rollback";

    /** POST {@link CloneRequest} -> {@link VolumeView} of the clone. */
    public static final String VOLUME_CLONES = "/v1/volumes/{name}/clones";

    /** POST -> {@link VolumeView}. */
    public static final String VOLUME_FLATTEN = "/v1/volumes/{name}/flatten";

    /** GET array of {@link AttachmentView}. */
    public static final String ATTACHMENTS = "/v1/attachments";

    /** GET array of {@link HostOrderView}. */
    public static final String HOSTS = "/v1/hosts";

    /** POST {@link HostOrderRequest} -> {@link HostOrderView}. */
    public static final String VOLUME_HOSTS = "/v1/volumes/{name}/hosts";

    /** DELETE -> 204, once the host is fenced. */
    public static final String VOLUME_HOST = "/v1/volumes/{name}/hosts/{host}";

    /** GET array of {@link GatewayView}. */
    public static final String GATEWAYS = "/v1/gateways";

    /** DELETE -> 204; one that is up or holds volumes only with {@code ?force=true}. */
    public static final String GATEWAY = "/v1/gateways/{name}";

    private Routes() {}

    /** The order of one gateway: {@link #VOLUME_EXPORT} with the gateway that it names. */
    public static String export(String volumeName, Optional<String> gateway) {
        return path(VOLUME_EXPORT, volumeName)
                + gateway.map(g -> "?gateway=" + URLEncoder.encode(g, StandardCharsets.UTF_8))
                        .orElse("");
    }

    /**
     * A page of a list.
     *
     * @param after empty for the first
     */
    public static String page(String list, int limit, String after) {
        return list
                + (list.contains("?") ? "&limit=" : "?limit=")
                + limit
                + (after.isEmpty()
                        ? ""
                        : "&after=" + URLEncoder.encode(after, StandardCharsets.UTF_8));
    }

    /** {@link #PG_VERIFY} of one placement group. */
    public static String verify(int pg) {
        return PG_VERIFY.replace("{id}", Integer.toString(pg));
    }

    /** {@link #PG_RECOVERY} of one placement group. */
    public static String recovery(int pg) {
        return PG_RECOVERY.replace("{id}", Integer.toString(pg));
    }

    /** The same, from a node's replica. */
    public static String recovery(int pg, Optional<String> from) {
        return recovery(pg)
                + from.map(node -> "?from=" + URLEncoder.encode(node, StandardCharsets.UTF_8))
                        .orElse("");
    }

    /** The same, from no replica at all. */
    public static String emptyRecovery(int pg) {
        return recovery(pg) + "?empty=true";
    }

    /** {@link #PG_VERIFICATION} of one order. */
    public static String verification(VerificationOrder order) {
        return PG_VERIFICATION
                .replace("{id}", Integer.toString(order.pg()))
                .replace("{digest}", Long.toString(order.digest()));
    }

    /** Fills {@code {name}} in. The name is a valid volume name, so it needs no escaping. */
    public static String path(String route, String volumeName) {
        return route.replace("{name}", io.mirach.model.VolumeName.check(volumeName));
    }

    /** {@link #VOLUME} for a DELETE. */
    public static String deletion(String volumeName, boolean now, boolean withSnapshots) {
        StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
        if (now) {
            query.add("now=true");
        }
        if (withSnapshots) {
            query.add("with-snapshots=true");
        }
        return path(VOLUME, volumeName) + query;
    }

    /** {@link #VOLUME} for a DELETE that its snapshots outlive. */
    public static String deletionKeepingSnapshots(String volumeName, boolean now) {
        return path(VOLUME, volumeName) + "?keep-snapshots=true" + (now ? "&now=true" : "");
    }

    /** The DELETE of a volume or snapshot, which clones do not hinder. */
    public static String deferred(String deletion) {
        return deletion + (deletion.contains("?") ? "&" : "?") + "deferred=true";
    }

    /** {@link #TRASHED} for a DELETE. */
    public static String purge(String volumeName, Optional<Long> id) {
        return path(TRASHED, volumeName) + id.map(number -> "?id=" + number).orElse("");
    }

    /** {@link #SNAPSHOT} of one snapshot. */
    public static String of(SnapshotName snapshot) {
        return of(SNAPSHOT, snapshot);
    }

    /** Fills a snapshot's name in. */
    public static String of(String route, SnapshotName snapshot) {
        return path(route, snapshot.volume()).replace("{snapshot}", snapshot.name());
    }

    /** {@link #SNAPSHOT_CHANGES} since a snapshot, up to another one of its volume or now. */
    public static String changes(SnapshotName from, Optional<String> to, long offsetBytes) {
        return path(SNAPSHOT_CHANGES, from.volume()).replace("{snapshot}", from.name())
                + "?offset="
                + offsetBytes
                + to.map(name -> "&to=" + name).orElse("");
    }

    /** {@link #SNAPSHOT_DIGEST} of one snapshot. */
    public static String digest(SnapshotName snapshot) {
        return path(SNAPSHOT_DIGEST, snapshot.volume()).replace("{snapshot}", snapshot.name());
    }

    /** {@link #GATEWAY} for a DELETE. */
    public static String removal(String gateway, boolean force) {
        return ofNode(GATEWAY, gateway) + (force ? "?force=true" : "");
    }

    /** Fills {@code {name}} in with a node's or a gateway's name. */
    public static String ofNode(String route, String node) {
        // In a path, '+' is a plus, not a space.
        String encoded = URLEncoder.encode(node, StandardCharsets.UTF_8).replace("+", "%20");
        return route.replace("{name}", encoded);
    }

    /** Fills {@code {name}} and {@code {id}} in. */
    public static String ofDisk(String route, String node, UUID disk) {
        return ofNode(route.replace("{id}", disk.toString()), node);
    }

    /** {@link #ACCESS_OF} of a node, gateway, client, user or id. */
    public static String revocation(String kind, String name, boolean force) {
        return ofNode(ACCESS_OF.replace("{kind}", kind), name) + (force ? "?force=true" : "");
    }
}
