package io.mirach.server.admin.health;

import io.mirach.admin.DfView;
import io.mirach.admin.PgView;
import io.mirach.admin.StatusView.Health;
import io.mirach.admin.watch.OverviewView;
import io.mirach.admin.watch.Problem;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Slot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeTable;
import io.mirach.protocol.cluster.EndedExport;
import io.mirach.protocol.cluster.RegisterGateway;
import io.mirach.protocol.cluster.Stalls;
import io.mirach.server.admin.leader.ClusterReports;
import io.mirach.server.cluster.observation.NodeObservations;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Judges volumes by their groups, gateways and schedules, at one moment. Tenants read the result,
 * so it names only the volumes that it is asked about. Any thread.
 */
public final class VolumeHealth {
    private static final String ASK_OPERATOR = "an operator finds the remedy with 'mirach status'";

    /** The worst first. */
    private enum Trouble {
        VOLUME_UNSERVED(Health.ERROR, "a part is not served, so requests to it wait", ASK_OPERATOR),
        WRITES_LOST(
                Health.ERROR, "acknowledged writes may be lost", "check the data; " + ASK_OPERATOR),
        BLOCKS_LOST(
                Health.ERROR, "some blocks of it or its snapshots cannot be read", ASK_OPERATOR),
        PG_DIFFERENT(Health.ERROR, "replicas may differ", ASK_OPERATOR),
        FULL(Health.ERROR, "writes are refused, because a disk is full", ASK_OPERATOR),
        REQUESTS_STUCK(Health.ERROR, "requests of the gateway hang", ASK_OPERATOR),
        VOLUME_IN_DOUBT(
                Health.WARN,
                "takes no writes since a recovery",
                "check the data; then: mirach volume accept VOLUME"),
        GATEWAY_DOWN(
                Health.WARN,
                "attached at a gateway that is not heard",
                "start the gateway, or detach the volume by force"),
        HOST_CUT_OFF(
                Health.WARN,
                "mapped at a gateway that is not heard, and no other path takes over",
                "start the gateway, or detach the host"),
        PATH_DOWN(
                Health.WARN,
                "a path of a host is down or inaccessible",
                "start its gateway; if it runs, " + ASK_OPERATOR),
        PATH_UNUSED(
                Health.WARN,
                "a host is connected to only one of its two gateways",
                "connect it to the other one too"),
        EXPORT_ENDED(Health.WARN, "taken from a gateway that should export it", "attach it again"),
        SCHEDULE_LATE(
                Health.WARN,
                "a scheduled snapshot is overdue",
                "delete snapshots, or have the project's quota raised"),
        VOLUME_DEGRADED(Health.WARN, "served, but a replica is missing or behind", ASK_OPERATOR);

        private final Health severity;
        private final String finding;
        private final String remedy;

        Trouble(Health severity, String finding, String remedy) {
            this.severity = severity;
            this.finding = finding;
            this.remedy = remedy;
        }

        Problem of(List<String> volumes) {
            boolean one = volumes.size() == 1;
            return new Problem(
                    severity,
                    (this == HOST_CUT_OFF ? GATEWAY_DOWN : this).name(),
                    (one ? "volume " + volumes.get(0) : volumes.size() + " volumes")
                            + ": "
                            + finding,
                    remedy,
                    "",
                    one ? List.of() : volumes.stream().limit(Overview.MAX_ITEMS).toList());
        }
    }

    private final ClusterImage image;
    private final ClusterReports reports;
    // These are empty while all is well.
    private final Map<Trouble, Set<PlacementGroupId>> groups = new EnumMap<>(Trouble.class);
    private final Map<VolumeId, Set<Trouble>> byVolume = new HashMap<>();

    /**
     * @param image the whole map
     */
    public VolumeHealth(ClusterImage image, ClusterReports reports) {
        this.image = image;
        this.reports = reports;
        judgeGroups(reports.observations());
        image.gateways().keySet().forEach(gateway -> judgeGateway(gateway, reports.observations()));
        PathFault.of(reports.hosts(), reports.observations()::isGatewayUp).forEach(this::note);
        image.volumes()
                .doubted()
                .forEach(
                        volume ->
                                byVolume.computeIfAbsent(
                                                volume.id(), first -> EnumSet.noneOf(Trouble.class))
                                        .add(Trouble.VOLUME_IN_DOUBT));
    }

    private void note(PathFault fault) {
        VolumeId id = image.volumeNamed(fault.order().volume()).orElseThrow().id();
        byVolume.computeIfAbsent(id, first -> EnumSet.noneOf(Trouble.class))
                .add(
                        switch (fault.kind()) {
                            case CUT_OFF -> Trouble.HOST_CUT_OFF;
                            case DOWN, NOT_LISTENING, INACCESSIBLE -> Trouble.PATH_DOWN;
                            case UNUSED -> Trouble.PATH_UNUSED;
                        });
    }

    private void judgeGroups(NodeObservations seen) {
        Set<UUID> full =
                reports.space().df().rows().stream()
                        .filter(dir -> dir.fill() == DfView.Fill.FULL && seen.isUp(dir.node()))
                        .map(DfView.Row::dataDir)
                        .collect(Collectors.toSet());
        for (PgView group : reports.placementGroups()) {
            switch (group.state()) {
                case CREATING, UNSERVED, RECOVERING -> note(group.id(), Trouble.VOLUME_UNSERVED);
                case DEGRADED -> note(group.id(), Trouble.VOLUME_DEGRADED);
                case HEALTHY -> {}
            }
            if (group.members().stream()
                    .anyMatch(member -> !member.incoming() && full.contains(member.dataDir()))) {
                note(group.id(), Trouble.FULL);
            }
            group.scrub().finding().ifPresent(any -> note(group.id(), Trouble.PG_DIFFERENT));
        }
        new LostWrites(image, seen).groups().forEach(group -> note(group, Trouble.WRITES_LOST));
        for (VolumeId id : new LostBlocks(image, seen).byVolume().keySet()) {
            byVolume.computeIfAbsent(id, first -> EnumSet.noneOf(Trouble.class))
                    .add(Trouble.BLOCKS_LOST);
        }
    }

    private void note(int group, Trouble trouble) {
        // The meta group holds no blocks.
        if (group != 0) {
            groups.computeIfAbsent(trouble, first -> new HashSet<>())
                    .add(new PlacementGroupId(group));
        }
    }

    private void judgeGateway(String gateway, NodeObservations seen) {
        boolean up = seen.isGatewayUp(gateway);
        Set<PlacementGroupId> stuck =
                seen.ofGateway(gateway).flatMap(RegisterGateway::stalls).stream()
                        .flatMap(stalls -> stalls.stuck().stream())
                        .map(Stalls.Stuck::group)
                        .collect(Collectors.toSet());
        Set<String> ended =
                seen.endedExports(gateway).stream()
                        .map(EndedExport::volume)
                        .collect(Collectors.toSet());
        if (up && stuck.isEmpty() && ended.isEmpty()) {
            return;
        }
        for (VolumeId id : image.access().volumesOf(gateway)) {
            Volume volume = image.volumes().find(id).orElseThrow();
            VolumeAccess access = image.accessTo(id);
            Set<Trouble> found =
                    byVolume.computeIfAbsent(id, first -> EnumSet.noneOf(Trouble.class));
            boolean held = access.held().anyMatch(each -> each.gateway().equals(gateway));
            boolean own = access.heldBy(gateway).isPresent();
            if (own && !up) {
                found.add(Trouble.GATEWAY_DOWN);
            } else if (held && up && liesIn(volume, stuck)) {
                found.add(Trouble.REQUESTS_STUCK);
            } else if (!own
                    && ended.contains(volume.name())
                    && access.exportAt(gateway).isPresent()) {
                found.add(Trouble.EXPORT_ENDED);
            }
        }
    }

    /** A small volume uses only its first slots. */
    private static boolean liesIn(Volume volume, Set<PlacementGroupId> some) {
        long extents = (volume.sizeBytes() - 1) / volume.extentBytes() + 1;
        return !Collections.disjoint(
                some, volume.slots().subList(0, (int) Math.min(Slot.COUNT, extents)));
    }

    private Set<Trouble> troubles(Volume volume) {
        Set<Trouble> found = EnumSet.noneOf(Trouble.class);
        found.addAll(byVolume.getOrDefault(volume.id(), Set.of()));
        groups.forEach(
                (trouble, some) -> {
                    if (liesIn(volume, some)) {
                        found.add(trouble);
                    }
                });
        if (reports.scheduleLateMs(volume).isPresent()) {
            found.add(Trouble.SCHEDULE_LATE);
        }
        return found;
    }

    public Health of(Volume volume) {
        Set<Trouble> found = troubles(volume);
        return found.isEmpty() ? Health.OK : found.iterator().next().severity;
    }

    /** One for each kind, the worst first. */
    public List<Problem> problems(Collection<Volume> volumes) {
        Map<Trouble, List<String>> names = new EnumMap<>(Trouble.class);
        for (Volume volume : volumes) {
            if (volume.exists()) {
                for (Trouble trouble : troubles(volume)) {
                    names.computeIfAbsent(trouble, first -> new ArrayList<>()).add(volume.name());
                }
            }
        }
        return names.entrySet().stream().map(each -> each.getKey().of(each.getValue())).toList();
    }

    /** Those that exist and may not be well: few, unless a group is in trouble. By their ids. */
    public List<Volume> suspects(VolumeTable volumes) {
        Stream<Volume> some =
                groups.isEmpty()
                        ? Stream.concat(among(volumes, byVolume.keySet()), volumes.scheduled())
                        : volumes.values().stream();
        Map<Long, Volume> byId = new TreeMap<>();
        some.filter(Volume::exists).forEach(volume -> byId.put(volume.id().value(), volume));
        return List.copyOf(byId.values());
    }

    private static Stream<Volume> among(VolumeTable volumes, Set<VolumeId> ids) {
        return ids.stream().flatMap(id -> volumes.find(id).stream());
    }

    public OverviewView.Volumes counts(VolumeTable volumes) {
        List<Health> healths = suspects(volumes).stream().map(this::of).toList();
        return new OverviewView.Volumes(
                volumes.existing(),
                (int) among(volumes, image.access().keySet()).filter(this::isAttached).count(),
                Collections.frequency(healths, Health.WARN),
                Collections.frequency(healths, Health.ERROR),
                volumes.existingBytes());
    }

    private boolean isAttached(Volume volume) {
        return volume.exists() && image.accessTo(volume.id()).held().findAny().isPresent();
    }
}
