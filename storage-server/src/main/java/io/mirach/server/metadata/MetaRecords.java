package io.mirach.server.metadata;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.admin.watch.ClusterEvent;
import io.mirach.model.AccessTable;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Gateway;
import io.mirach.model.GroupTable;
import io.mirach.model.Layout;
import io.mirach.model.NodeTable;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Project;
import io.mirach.model.ReplicaSet;
import io.mirach.model.Snapshot;
import io.mirach.model.StorageNode;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeTable;
import io.mirach.protocol.Json;
import io.mirach.protocol.cluster.ClusterDelta;
import io.mirach.protocol.cluster.VolumeDelta;
import io.mirach.raft.NewerFormatException;
import io.mirach.server.metadata.alert.AlertState;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.event.EventLog;
import io.mirach.server.metadata.key.MasterKey;
import io.mirach.server.metadata.key.MasterKeys;
import io.mirach.server.metadata.move.SlotMoves;
import io.mirach.server.store.MetaStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.pcollections.TreePMap;

/**
 * The replicated state as keys and values, one record per node, group, volume and so on, so that a
 * change writes what it changed:
 *
 * <pre>
 * state                format, counters, map version, cluster id, meta group and its members
 * node/NAME  group/ID  volume/ID  access/VOLUME-ID  gateway/NAME
 * level                from the first raise on
 * layout               pools and levelling, from level 4 on
 * receipt/KEY          from level 1 on
 * snapshot/VOLUME-ID/ID from level 2 on; below it, they are a part of their volume
 * recovery  finding/VOLUME-ID  after a recovery of the meta group
 * event/NUMBER  event-state/KEY  host-secrets/SUBSYSTEM  from level 5 on
 * alert/NAME  master-key/NAME  from level 6 on
 * </pre>
 *
 * Values are JSON. {@link SecurityRecords}, {@link BackupRecords} and {@link MoveRecords} have
 * further ones.
 */
final class MetaRecords {
    private static final int FORMAT = 2;
    private static final String STATE = "state";
    private static final String LEVEL = "level";
    private static final String LAYOUT = "layout";
    private static final String RECEIPT = "receipt";
    private static final String RECOVERY = "recovery";
    private static final String FINDING = "finding";
    private static final String EVENT = "event";
    private static final String EVENT_STATE = "event-state";
    private static final String HOST_SECRETS = "host-secrets";
    private static final String ALERT = "alert";
    private static final String MASTER_KEY = "master-key";

    /** The record under {@code state}. */
    private record Head(
            int format,
            MetaState.Counters counters,
            long version,
            Optional<UUID> clusterId,
            Optional<UUID> metaGroupId,
            Optional<ReplicaSet> metaReplicas) {
        static Head of(MetaState state) {
            return new Head(
                    FORMAT,
                    state.counters(),
                    state.version(),
                    state.image().map(ClusterImage::clusterId),
                    state.image().map(ClusterImage::metaGroupId),
                    state.image().map(ClusterImage::metaReplicas));
        }
    }

    /** What has to be written to get from one state to another. */
    record Changes(Map<String, byte[]> puts, List<String> deletes) {
        void put(String key, Object value) {
            puts.put(key, json(value));
        }

        /** Of a table whose records are {@code KIND/KEY}. */
        <K, V> void between(String kind, Map<K, V> from, Map<K, V> to) {
            if (from.equals(to)) {
                return;
            }
            to.forEach(
                    (key, value) -> {
                        if (!value.equals(from.get(key))) {
                            put(kind + "/" + key, value);
                        }
                    });
            from.keySet().stream()
                    .filter(key -> !to.containsKey(key))
                    .forEach(key -> deletes.add(kind + "/" + key));
        }
    }

    private MetaRecords() {}

    static Changes between(MetaState from, MetaState to) {
        Map<String, byte[]> puts = new HashMap<>();
        List<String> deletes = new ArrayList<>();
        if (from.equals(to)) {
            return new Changes(puts, deletes);
        }
        puts.put(STATE, json(Head.of(to)));
        if (!from.level().equals(to.level())) {
            puts.put(LEVEL, json(to.level()));
        }
        if (!from.receipts().equals(to.receipts())) {
            new Changes(puts, deletes).between(RECEIPT, from.receipts(), to.receipts());
        }
        if (!from.recovery().equals(to.recovery())) {
            MetaRecovery recovery = to.recovery().orElseThrow();
            puts.put(RECOVERY, json(recovery.with(Map.of())));
            new Changes(puts, deletes)
                    .between(
                            FINDING,
                            from.recovery().map(MetaRecovery::findings).orElse(Map.of()),
                            recovery.findings());
        }
        new Changes(puts, deletes).between(EVENT, from.events().events(), to.events().events());
        new Changes(puts, deletes)
                .between(EVENT_STATE, from.events().states(), to.events().states());
        new Changes(puts, deletes).between(HOST_SECRETS, from.hostSecrets(), to.hostSecrets());
        new Changes(puts, deletes).between(ALERT, from.alerts(), to.alerts());
        new Changes(puts, deletes)
                .between(MASTER_KEY, from.masterKeys().byName(), to.masterKeys().byName());
        MoveRecords.between(from.moves(), to.moves(), new Changes(puts, deletes));
        SecurityRecords.between(from, to, new Changes(puts, deletes));
        BackupRecords.between(from.backups(), to.backups(), new Changes(puts, deletes));
        if (to.image().isPresent()) {
            ClusterImage image = to.image().get();
            ClusterImage base = from.image().orElseGet(() -> emptyLike(image));
            add(ClusterDelta.between(base, image), puts, deletes);
            // The raise rewrites all volumes.
            boolean raised = splitsVolumes(to) && !splitsVolumes(from);
            Set<VolumeId> changed = new HashSet<>(image.volumes().changedSince(base.volumes()));
            changed.addAll(raised ? image.volumes().keySet() : Set.of());
            for (VolumeId id : changed) {
                addVolume(
                        to,
                        id,
                        base.volumes().find(id).filter(old -> splitsVolumes(from)),
                        new Changes(puts, deletes));
            }
        }
        return new Changes(puts, deletes);
    }

    /**
     * All records of a state. They are made volume by volume: together they may be larger than the
     * heap.
     */
    static Iterator<Map.Entry<String, byte[]>> all(MetaState state) {
        Stream<Supplier<Changes>> volumes =
                volumesOf(state).keySet().stream()
                        .map(
                                id ->
                                        () -> {
                                            Changes changes =
                                                    new Changes(new HashMap<>(), new ArrayList<>());
                                            addVolume(state, id, Optional.empty(), changes);
                                            return changes;
                                        });
        return Stream.concat(Stream.<Supplier<Changes>>of(() -> besideVolumes(state)), volumes)
                .flatMap(part -> part.get().puts().entrySet().stream())
                .iterator();
    }

    /** How many {@link #all} has. */
    static int count(MetaState state) {
        return besideVolumes(state).puts().size()
                + volumesOf(state).values().stream()
                        .mapToInt(
                                volume ->
                                        1 + (splitsVolumes(state) ? volume.snapshots().size() : 0))
                        .sum();
    }

    private static Changes besideVolumes(MetaState state) {
        return between(
                MetaState.EMPTY,
                state.image()
                        .map(image -> state.with(image.with(VolumeTable.EMPTY), state.counters()))
                        .orElse(state));
    }

    private static VolumeTable volumesOf(MetaState state) {
        return state.image().map(ClusterImage::volumes).orElse(VolumeTable.EMPTY);
    }

    private static boolean splitsVolumes(MetaState state) {
        return state.level().inForce() >= ClusterLevel.MAP_IN_PARTS;
    }

    /**
     * @param split the volume as it is stored, if its snapshots are records of their own
     */
    private static void addVolume(
            MetaState to, VolumeId id, Optional<Volume> split, Changes changes) {
        String key = "volume/" + id.value();
        String snapshots = "snapshot/" + id.value() + "/";
        Volume volume = volumesOf(to).get(id);
        if (volume == null) {
            changes.deletes().add(key);
            split.ifPresent(
                    old ->
                            old.snapshots()
                                    .forEach(
                                            snapshot ->
                                                    changes.deletes()
                                                            .add(snapshots + snapshot.id())));
        } else if (splitsVolumes(to)) {
            VolumeDelta delta = VolumeDelta.between(split, volume);
            changes.puts().put(key, json(volume.withSnapshots(List.of())));
            delta.snapshots()
                    .forEach(
                            snapshot ->
                                    changes.puts().put(snapshots + snapshot.id(), json(snapshot)));
            delta.removed().forEach(snapshot -> changes.deletes().add(snapshots + snapshot));
        } else {
            changes.puts().put(key, json(volume));
        }
    }

    private static void add(ClusterDelta delta, Map<String, byte[]> puts, List<String> deletes) {
        delta.layout().ifPresent(layout -> puts.put(LAYOUT, json(layout)));
        delta.nodes().forEach(n -> puts.put("node/" + n.name(), json(n)));
        delta.removedNodes().forEach(n -> deletes.add("node/" + n));
        delta.placementGroups().forEach(g -> puts.put("group/" + g.id().value(), json(g)));
        delta.removedPlacementGroups().forEach(g -> deletes.add("group/" + g.value()));

        delta.access().forEach(a -> puts.put("access/" + a.volume().value(), json(a)));
        delta.removedAccess().forEach(a -> deletes.add("access/" + a.value()));
        delta.gateways().forEach(g -> puts.put("gateway/" + g.name(), json(g)));
        delta.removedGateways().forEach(g -> deletes.add("gateway/" + g));
        delta.projects().forEach(p -> puts.put("project/" + p.name(), json(p)));
        delta.removedProjects().forEach(p -> deletes.add("project/" + p));
    }

    private static ClusterImage emptyLike(ClusterImage image) {
        return new ClusterImage(
                0,
                image.clusterId(),
                image.metaGroupId(),
                image.metaReplicas(),
                NodeTable.of(Map.of()),
                GroupTable.of(Map.of()),
                VolumeTable.EMPTY,
                AccessTable.EMPTY,
                Map.of(),
                Map.of(),
                Optional.empty());
    }

    /** Reads what is stored; IllegalStateException if this build cannot read it. */
    static MetaState load(MetaStore store) {
        Loader loader = new Loader();
        store.scanAll(loader::add);
        return loader.state();
    }

    /**
     * Makes a state of records that come in any order. Fails as {@link #load} does. Confined to one
     * thread.
     */
    static final class Loader {
        private final Map<String, byte[]> heads = new HashMap<>();
        private final Map<String, StorageNode> nodes = new HashMap<>();
        private final Map<PlacementGroupId, PlacementGroup> groups = new HashMap<>();
        private final Map<VolumeId, Volume> volumes = new HashMap<>();
        private final Map<VolumeId, List<Snapshot>> snapshots = new HashMap<>();
        private final Map<VolumeId, VolumeAccess> access = new HashMap<>();
        private final Map<String, Gateway> gateways = new HashMap<>();
        private final Map<String, Project> projects = new HashMap<>();
        private final Map<String, Receipt> receipts = new HashMap<>();

        private final Map<String, String> findings = new HashMap<>();
        private final Map<Long, ClusterEvent> events = new HashMap<>();
        private final Map<String, EventLog.State> eventStates = new HashMap<>();
        private final Map<UUID, StoredHostSecrets> hostSecrets = new HashMap<>();
        private final Map<String, AlertState> alerts = new HashMap<>();
        private final SecurityRecords security = new SecurityRecords();
        private Backups backups = Backups.NONE;
        private SlotMoves moves = SlotMoves.NONE;
        private MasterKeys masterKeys = MasterKeys.NONE;

        void add(String key, byte[] value) {
            String[] parts = key.split("/", 3);
            if (security.add(parts, value)) {
                return;
            }
            Optional<Backups> more = BackupRecords.with(backups, parts[0], value);
            if (more.isPresent()) {
                backups = more.get();
                return;
            }
            Optional<SlotMoves> moved = MoveRecords.with(moves, parts[0], value);
            if (moved.isPresent()) {
                moves = moved.get();
                return;
            }
            switch (parts[0]) {
                case STATE, LEVEL, LAYOUT, RECOVERY -> heads.put(key, value);
                case FINDING -> findings.put(parts[1], read(value, String.class));
                case RECEIPT ->
                        receipts.put(
                                key.substring(RECEIPT.length() + 1), read(value, Receipt.class));
                case EVENT -> events.put(Long.valueOf(parts[1]), read(value, ClusterEvent.class));
                case EVENT_STATE ->
                        eventStates.put(
                                key.substring(EVENT_STATE.length() + 1),
                                read(value, EventLog.State.class));
                case HOST_SECRETS ->
                        hostSecrets.put(
                                UUID.fromString(parts[1]), read(value, StoredHostSecrets.class));
                case ALERT -> alerts.put(parts[1], read(value, AlertState.class));
                case MASTER_KEY -> masterKeys = masterKeys.with(read(value, MasterKey.class));
                case "node" -> {
                    StorageNode node = read(value, StorageNode.class);
                    nodes.put(node.name(), node);
                }
                case "group" -> {
                    PlacementGroup group = read(value, PlacementGroup.class);
                    groups.put(group.id(), group);
                }
                case "volume" -> {
                    Volume volume = read(value, Volume.class);
                    volumes.put(volume.id(), volume);
                }
                case "snapshot" ->
                        snapshots
                                .computeIfAbsent(
                                        new VolumeId(Long.parseLong(parts[1])),
                                        id -> new ArrayList<>())
                                .add(read(value, Snapshot.class));
                case "access" -> {
                    VolumeAccess one = read(value, VolumeAccess.class);
                    access.put(one.volume(), one);
                }
                case "gateway" -> {
                    Gateway gateway = read(value, Gateway.class);
                    gateways.put(gateway.name(), gateway);
                }
                case "project" -> {
                    Project project = read(value, Project.class);
                    projects.put(project.name(), project);
                }
                default ->
                        throw new NewerFormatException(
                                "the meta store holds a record '"
                                        + key
                                        + "' that this build does not know");
            }
        }

        MetaState state() {
            if (heads.isEmpty()) {
                return MetaState.EMPTY;
            }
            Head head = readHead(heads.get(STATE));
            snapshots.forEach(
                    (id, own) -> {
                        if (!volumes.containsKey(id)) {
                            throw new IllegalStateException(
                                    "the meta store holds snapshots of "
                                            + id
                                            + ", and not the volume");
                        }
                        own.sort(Comparator.comparingLong(Snapshot::id));
                        volumes.put(id, volumes.get(id).withSnapshots(own));
                    });
            Optional<Layout> layout =
                    Optional.ofNullable(heads.get(LAYOUT)).map(value -> read(value, Layout.class));
            Optional<ClusterImage> image =
                    head.clusterId()
                            .map(
                                    clusterId ->
                                            new ClusterImage(
                                                    head.version(),
                                                    clusterId,
                                                    head.metaGroupId().orElseThrow(),
                                                    head.metaReplicas().orElseThrow(),
                                                    NodeTable.of(nodes),
                                                    GroupTable.of(groups),
                                                    VolumeTable.of(volumes),
                                                    AccessTable.of(access),
                                                    gateways,
                                                    projects,
                                                    layout));
            ClusterLevel level =
                    heads.containsKey(LEVEL)
                            ? read(heads.get(LEVEL), ClusterLevel.class)
                            : ClusterLevel.FIRST;
            return new MetaState(
                    image,
                    head.counters(),
                    level,
                    Collections.unmodifiableMap(receipts),
                    security.security(),
                    security.audit(),
                    Optional.ofNullable(heads.get(RECOVERY))
                            .map(value -> read(value, MetaRecovery.class).with(findings)),
                    backups,
                    new EventLog(TreePMap.from(events), TreePMap.from(eventStates)),
                    TreePMap.from(hostSecrets),
                    TreePMap.from(alerts),
                    moves,
                    masterKeys);
        }
    }

    private static Head readHead(byte[] value) {
        try {
            JsonNode tree = Json.mapper().readTree(value);
            if (!(tree instanceof ObjectNode) || tree.path("format").asInt() != FORMAT) {
                throw new NewerFormatException(
                        "the meta store has format "
                                + tree.path("format")
                                + "; this build reads format "
                                + FORMAT);
            }
        } catch (IOException e) {
            throw unreadable(Head.class, e);
        }
        return read(value, Head.class);
    }

    static <T> T read(byte[] value, Class<T> type) {
        ObjectReader reader = Json.mapper().readerFor(type);
        try {
            return reader.readValue(value);
        } catch (IOException e) {
            throw unreadable(type, e);
        }
    }

    private static IllegalStateException unreadable(Class<?> type, IOException e) {
        return new IllegalStateException(
                "the meta store holds an unreadable "
                        + type.getSimpleName()
                        + ": "
                        + e.getMessage(),
                e);
    }

    private static byte[] json(Object value) {
        try {
            return Json.mapper().writeValueAsBytes(value);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write " + value, e);
        }
    }
}
