package io.mirach.server.admin.watch;

import io.mirach.admin.StatusView.Health;
import io.mirach.admin.watch.FoundEvents;
import io.mirach.admin.watch.FoundVolumes;
import io.mirach.admin.watch.HistoryView;
import io.mirach.admin.watch.LoadView;
import io.mirach.admin.watch.OverviewView;
import io.mirach.admin.watch.Problem;
import io.mirach.admin.watch.TopologyView;
import io.mirach.admin.watch.TreeView;
import io.mirach.admin.watch.VolumeHealthView;
import io.mirach.load.ExplanationView;
import io.mirach.load.Hints;
import io.mirach.load.NodeLoad;
import io.mirach.load.TimeSpent;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.Export;
import io.mirach.model.HostOrder;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeTable;
import io.mirach.model.trust.Permission;
import io.mirach.protocol.cluster.RegisterGateway;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.health.StatusAdmin;
import io.mirach.server.admin.health.VolumeHealth;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.cluster.StoredBytesSurvey;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.history.Recorder;
import io.mirach.server.history.Sample;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The admin API's answers that are made to be polled, on the meta leader. Blocks. */
public record WatchAdmin(
        MetaLeader leader,
        StatusAdmin status,
        Recorder recorder,
        StoredBytesSurvey survey,
        RecentCounts counts) {
    // A list comes without new counts rather than late, unless it is sorted by them.
    private static final long COUNT_WAIT_MS = 150;
    private static final int MOST_COUNTED_ALONE = 200;

    private boolean seesCluster() {
        return leader.caller().may(Permission.OBSERVE);
    }

    private VolumeHealth health() throws InterruptedException {
        leader.awaitObserved();
        leader.awaitReady();
        ClusterImage whole = leader.wholeImage();
        return new VolumeHealth(whole, leader.reports(whole));
    }

    public OverviewView overview() throws InterruptedException {
        if (seesCluster()) {
            return status.overview().view(recorder.history());
        }
        VolumeHealth health = health();
        VolumeTable own = leader.image().volumes();
        List<Problem> problems = health.problems(health.suspects(own));
        return new OverviewView(
                problems.isEmpty() ? Health.OK : problems.get(0).severity(),
                problems,
                recorder.history().current().map(sample -> sample.ofVolumes(own::containsKey)),
                health.counts(own),
                Optional.empty(),
                Optional.empty());
    }

    public TopologyView topology() throws InterruptedException {
        return status.overview().topology(recorder.nodes());
    }

    public FoundEvents events(EventQuery query) {
        leader.awaitReady();
        return query.in(leader.state().events());
    }

    public HistoryView history(long sinceMs) {
        VolumeTable own = leader.readyImage().volumes();
        return recorder.history()
                .view(
                        sinceMs,
                        seesCluster()
                                ? Sample::total
                                : sample -> sample.ofVolumes(own::containsKey));
    }

    public HistoryView history(NamedVolume named, long sinceMs) {
        VolumeId id = named.in(leader.readyImage()).id();
        return recorder.history().view(sinceMs, sample -> sample.ofVolume(id));
    }

    public VolumeHealthView healthOf(NamedVolume named) throws InterruptedException {
        VolumeHealth health = health();
        Volume volume = named.in(leader.image());
        return new VolumeHealthView(
                health.of(volume),
                health.problems(List.of(volume)),
                recorder.history().current().map(sample -> sample.ofVolume(volume.id())));
    }

    public TreeView tree(NamedVolume named) {
        ClusterImage image = leader.readyImage();
        Volume volume = named.in(image);
        VolumeTree tree = new VolumeTree(image, volume);
        // Counting begins at the first ancestor, which may be in another project.
        return tree.view(
                MetaLeader.join(
                        survey.askFamily(leader.wholeImage(), volume, tree.shownClones()),
                        MetaLeader.SURVEY_TIMEOUT_MS));
    }

    public ExplanationView explain(NamedVolume named) {
        ClusterImage image = leader.readyImage();
        Volume volume = named.in(image);
        String name = volume.name();
        Map<Long, String> names = new HashMap<>(Map.of(volume.id().value(), name));
        busiestWriter(image).ifPresent(other -> names.put(other.id().value(), other.name()));
        Map<String, Recorder.OfNode> reports = recorder.nodes();
        NodeObservations seen = leader.reports(image).observations();
        List<NodeLoad> nodes = new ArrayList<>();
        reports.forEach(
                (node, told) -> {
                    var dirs = seen.of(node).map(NodeHeartbeat::dirs).orElse(List.of());
                    nodes.add(told.report().asMetrics(node, names, dirs));
                });
        TimeSpent writes = TimeSpent.ofWrites(name, nodes);
        TimeSpent reads = TimeSpent.ofReads(name, nodes);
        if (!seesCluster()) {
            return new ExplanationView(
                    name,
                    writes.withoutNodes(),
                    reads.withoutNodes(),
                    Hints.aboutLimits(name, volume.limits(), nodes),
                    List.of(),
                    slowRequests(image, volume));
        }
        return new ExplanationView(
                name,
                writes,
                reads,
                Hints.of(name, volume.limits(), writes, nodes),
                image.nodes().keySet().stream()
                        .filter(node -> !reports.containsKey(node))
                        .sorted()
                        .toList(),
                slowRequests(image, volume));
    }

    /** Only a gateway that has the volume is believed about it. */
    private List<ExplanationView.Slow> slowRequests(ClusterImage image, Volume volume) {
        NodeObservations seen = leader.reports(image).observations();
        List<ExplanationView.Slow> found = new ArrayList<>();
        for (String gateway : image.accessTo(volume.id()).gateways()) {
            seen.ofGateway(gateway).flatMap(RegisterGateway::stalls).stream()
                    .flatMap(stalls -> stalls.slow().stream())
                    .filter(slow -> slow.volumeId() == volume.id().value())
                    .map(slow -> seesCluster() ? slow : slow.withoutNodes())
                    .forEach(
                            slow ->
                                    found.add(
                                            new ExplanationView.Slow(
                                                    gateway, slow, slow.whereItWaited())));
        }
        found.sort(Comparator.comparingLong(slow -> -slow.request().endedAtMs()));
        return found;
    }

    private Optional<Volume> busiestWriter(ClusterImage image) {
        return recorder.history().current().stream()
                .flatMap(sample -> sample.volumes().entrySet().stream())
                .max(Comparator.comparingDouble(each -> each.getValue().writeBytesPerSecond()))
                .flatMap(busiest -> image.volumes().find(new VolumeId(busiest.getKey())))
                .filter(Volume::exists);
    }

    public FoundVolumes search(VolumeQuery query) throws InterruptedException {
        VolumeHealth health = health();
        ClusterImage image = leader.image();
        int all = image.volumes().existing();
        List<Volume> matching =
                query.matching(image.volumes().byNameFrom("").filter(Volume::exists), health::of);
        Optional<Sample> sample = recorder.history().current();
        Function<Volume, Optional<LoadView>> load =
                volume -> sample.map(now -> now.ofVolume(volume.id()));
        Supplier<List<Volume>> sorted =
                () ->
                        query.page(
                                matching,
                                volume -> counts.bytes(volume).orElse(-1L),
                                volume -> load.apply(volume).orElse(LoadView.IDLE).iops());
        boolean byUse = query.order() == VolumeQuery.Order.USE;
        if (byUse) {
            count(matching, MetaLeader.SURVEY_TIMEOUT_MS / 2);
        }
        List<Volume> page = sorted.get();
        count(page, COUNT_WAIT_MS);
        if (byUse) {
            page = sorted.get();
        }
        return new FoundVolumes(
                all,
                query.isPlainList() ? all : matching.size(),
                counts.oldestAgeMs(page),
                page.stream()
                        .map(volume -> row(image, volume, health.of(volume), load.apply(volume)))
                        .toList());
    }

    private void count(List<Volume> volumes, long waitMs) {
        ClusterImage whole = leader.wholeImage();
        counts.keepOnly(whole.volumes());
        CompletableFuture<?> counted =
                counts.refresh(
                        volumes, due -> survey.take(whole, due, due.size() <= MOST_COUNTED_ALONE));
        // The copy ends the wait, and not the count.
        MetaLeader.join(
                Scheduler.completeOnTimeout(counted.copy(), null, waitMs, TimeUnit.MILLISECONDS),
                MetaLeader.SURVEY_TIMEOUT_MS);
    }

    private FoundVolumes.Row row(
            ClusterImage image, Volume volume, Health health, Optional<LoadView> load) {
        VolumeAccess access = image.accessTo(volume.id());
        return new FoundVolumes.Row(
                volume.id().value(),
                volume.name(),
                volume.project(),
                new TreeMap<>(volume.lifecycle().labels().tags()),
                volume.sizeBytes(),
                counts.bytes(volume),
                volume.state(),
                health,
                (int) volume.snapshots().stream().filter(Snapshot::visible).count(),
                Stream.concat(
                                access.held()
                                        .filter(a -> a.nqn().isEmpty())
                                        .map(Attachment::gateway),
                                access.exports().stream().map(Export::gateway))
                        .distinct()
                        .toList(),
                access.exports().stream().map(Export::gateway).toList(),
                volume.createdAtMs(),
                load,
                access.hosts().stream().map(HostOrder::host).toList());
    }
}
