package io.mirach.server.admin.health;

import io.mirach.admin.ClusterView;
import io.mirach.admin.DfView;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.SpaceView;
import io.mirach.admin.StatusView;
import io.mirach.admin.UpgradeView;
import io.mirach.admin.access.SecurityView;
import io.mirach.model.ClusterImage;
import io.mirach.model.Replica;
import io.mirach.model.StorageNode;
import io.mirach.model.Volume;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.alert.AlertReports;
import io.mirach.server.admin.backup.BackupDesk;
import io.mirach.server.admin.http.Paging;
import io.mirach.server.admin.key.MasterKeyReports;
import io.mirach.server.admin.leader.ClusterReports;
import io.mirach.server.admin.leader.DiskReports;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.admin.leader.Outlook;
import io.mirach.server.admin.pool.MoveReport;
import io.mirach.server.admin.pool.RebalanceReport;
import io.mirach.server.cluster.StoredBytesSurvey;
import io.mirach.server.cluster.Upgrade;
import io.mirach.server.cluster.observation.HeartbeatReply;
import io.mirach.server.cluster.observation.HeartbeatTimes;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.PlacementDriver;
import io.mirach.server.placement.Prospect;
import io.mirach.server.placement.Survival;
import io.mirach.server.time.ClusterClock;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The admin API's part about the state of the whole cluster. Everything but {@link #cluster} is for
 * the meta leader. Blocks. Thread-safe.
 */
public final class StatusAdmin {
    private static final long HEARING_MS = 45_000;
    // By then a leader has told what came of an election or a change of members.
    private static final long SETTLING_MS = 8_000;
    private static final long POLL_MS = 100;

    private final MetaLeader leader;
    private final NodeObservations observations;
    private final Upgrade upgrade;
    private final SecurityReport security;
    private final StoredBytesSurvey survey;
    private final Supplier<Optional<HeartbeatReply>> lastAnswer;
    private final ClusterClock clock;
    private final Outlook outlook;
    private final BackupDesk backups;
    private final boolean hasKeyService;

    /**
     * @param lastAnswer what the meta leader last said to this node
     */
    public StatusAdmin(
            MetaLeader leader,
            NodeObservations observations,
            Upgrade upgrade,
            SecurityReport security,
            StoredBytesSurvey survey,
            Supplier<Optional<HeartbeatReply>> lastAnswer,
            ClusterClock clock,
            Outlook outlook,
            BackupDesk backups,
            boolean hasKeyService) {
        this.hasKeyService = hasKeyService;
        this.leader = leader;
        this.observations = observations;
        this.upgrade = upgrade;
        this.security = security;
        this.survey = survey;
        this.lastAnswer = lastAnswer;
        this.clock = clock;
        this.outlook = outlook;
        this.backups = backups;
    }

    /** The cluster as this node knows it. */
    public ClusterView cluster() {
        ClusterImage image = leader.topology();
        Map<String, Integer> replicas = image.replicasByNode();
        Map<String, Long> seen = lastAnswer.get().map(HeartbeatReply::lastSeenMs).orElse(Map.of());
        long downMs = HeartbeatTimes.downMs(image.nodes().size());
        List<NodeSummary> nodes =
                image.nodes().values().stream()
                        .sorted(Comparator.comparing(StorageNode::name))
                        .map(node -> summary(replicas, node, seen.get(node.name()), downMs))
                        .toList();
        return new ClusterView(
                Optional.of(image.clusterId()),
                true,
                leader.name(image),
                image.version(),
                image.metaReplicas().replicas().stream().map(Replica::node).sorted().toList(),
                nodes,
                Optional.empty());
    }

    private NodeSummary summary(
            Map<String, Integer> replicas,
            StorageNode node,
            @Nullable Long lastSeenMs,
            long downMs) {
        return ClusterReports.summary(
                replicas,
                node,
                lastSeenMs != null && lastSeenMs <= downMs,
                lastSeenMs == null ? OptionalLong.empty() : OptionalLong.of(lastSeenMs),
                clock.millis());
    }

    public ClusterReports reports() {
        return leader.reports(leader.readyImage());
    }

    /** As {@link #reports}, once the nodes have been heard by this leader. */
    public ClusterReports observedReports() throws InterruptedException {
        leader.awaitObserved();
        return reports();
    }

    /** As {@link #status}; empty unless this node leads, and has heard the others. */
    public Optional<StatusView> statusIfKnown() {
        return ifKnown(this::status);
    }

    /** Empty whenever {@link #statusIfKnown} is. */
    public Optional<DfView> dfIfKnown() {
        return ifKnown(() -> reports().space().df());
    }

    private interface Report<T> {
        T make() throws InterruptedException;
    }

    private <T> Optional<T> ifKnown(Report<T> report) {
        try {
            return leader.isThisNode() && observations.complete(leader.topology())
                    ? Optional.of(report.make())
                    : Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        } catch (MirachException leadsNoMore) {
            return Optional.empty();
        }
    }

    /** What would be left without a node, once its groups have told who their members are. */
    public List<Survival.Group> survival(String node) throws InterruptedException {
        long end = Scheduler.nanoTime() + TimeUnit.MILLISECONDS.toNanos(SETTLING_MS);
        while (true) {
            ClusterImage image = leader.readyImage();
            ClusterSight sight = outlook.sight(image);
            if (Scheduler.nanoTime() - end > 0 || !awaitsNews(image, sight, node)) {
                return Survival.without(image, sight, node);
            }
            observations.awaitNews(POLL_MS);
        }
    }

    /** Whether all nodes had time to be heard, and {@link #survival} would not wait. */
    public boolean isSettled(String node) {
        ClusterImage image = leader.readyImage();
        return observations.complete(image) && !awaitsNews(image, outlook.sight(image), node);
    }

    private boolean awaitsNews(ClusterImage image, ClusterSight sight, String node) {
        return Survival.awaitsNews(
                image, sight, node, group -> observations.unledMs(group) < SETTLING_MS);
    }

    public StatusView status() throws InterruptedException {
        leader.awaitObserved();
        ClusterImage image = leader.readyImage();
        return completed(image, HealthReport.of(image, leader.reports(image), leader.name(image)));
    }

    /** The whole cluster, in answers that do not grow with its volumes. */
    public Overview overview() throws InterruptedException {
        leader.awaitObserved();
        ClusterImage image = leader.readyImage();
        ClusterReports reports = leader.reports(image);
        return new Overview(
                image,
                reports,
                outlook,
                completed(image, HealthReport.brief(image, reports, leader.name(image))));
    }

    EventChanges.Sample sample(long term) throws InterruptedException {
        Overview now = overview();
        Map<String, Long> runs = new TreeMap<>();
        for (String node : now.image().nodes().keySet()) {
            observations
                    .of(node)
                    .map(NodeHeartbeat::run)
                    .ifPresent(run -> runs.put(node, run.id()));
        }
        return new EventChanges.Sample(
                now.status(),
                new DiskReports(now.image(), observations, outlook).all(),
                now.reports().placementGroups(),
                runs,
                term);
    }

    private StatusView completed(ClusterImage image, StatusView status) {
        ClusterSight sight = outlook.sight(image);
        Prospect prospect = PlacementDriver.prospect(image, sight);
        SecurityView access = security.view();
        DiskEncryptionReport encryption =
                DiskEncryptionReport.of(leader.state(), image, observations::of);
        StatusView whole =
                status.with(new RebalanceReport(image, sight, observations).of(prospect))
                        .withReasons(
                                new PlacementHealth(image, sight, prospect, access.state())
                                        .reasons())
                        .withReasons(
                                new DiskHealth(image, outlook.replaceAfterMs())
                                        .of(
                                                new DiskReports(image, observations, () -> prospect)
                                                        .all()))
                        .withReasons(encryption.reasons())
                        .withReasons(ClockHealth.of(clock.time(), clock.differing()))
                        .withReasons(new RecoveredCluster(leader, observations).reasons())
                        .withReasons(new AlertReports(leader.state()).reasons())
                        .withReasons(LostSecrets.reasons(leader.state()))
                        .withReasons(
                                new MasterKeyReports(leader.state(), observations.keyTroubles())
                                        .reasons(hasKeyService))
                        .withReasons(new MoveReport(leader.state(), outlook.moveNotes()).reasons())
                        .withReasons(upgrade.reasons())
                        .with(upgrade.view())
                        .with(encryption.completing(access));
        return backupsIfKnown()
                .map(known -> whole.withReasons(known.reasons()).with(known.counts()))
                .orElse(whole);
    }

    /** Empty unless this node leads. Never blocks. */
    public Optional<BackupHealth> backupsIfKnown() {
        return leader.isThisNode()
                ? Optional.of(BackupHealth.of(backups.reportsAsKnown(), clock.millis()))
                : Optional.empty();
    }

    /**
     * Begins to raise the level. A new leader first hears the gateways, or sees their terms end.
     */
    public UpgradeView raiseLevel(Set<String> without) throws InterruptedException {
        leader.awaitObserved();
        leader.awaitReady();
        long begun = Scheduler.nanoTime();
        long waitedMs = 0;
        while (waitedMs < HEARING_MS && upgrade.awaitsNews(waitedMs)) {
            observations.awaitNews(POLL_MS);
            waitedMs = TimeUnit.NANOSECONDS.toMillis(Scheduler.nanoTime() - begun);
        }
        MetaLeader.join(upgrade.begin(leader::order, without), MetaLeader.CHANGE_TIMEOUT_MS);
        return upgrade.view();
    }

    public SpaceView space(Paging paging) throws InterruptedException {
        leader.awaitObserved();
        ClusterImage image = leader.readyImage();
        List<NodeHeartbeat.DirUsage> dirs =
                image.nodes().keySet().stream()
                        .flatMap(node -> observations.of(node).stream())
                        .flatMap(heartbeat -> heartbeat.dirs().stream())
                        .toList();
        List<Volume> page =
                paging.of(
                                paging.volumes(image)
                                        .filter(volume -> volume.state() != Volume.State.DELETING),
                                Paging.Cursor::of)
                        .toList();
        return SpaceLedger.of(
                image,
                page,
                MetaLeader.join(
                        survey.ask(
                                image,
                                image.placementGroups().keySet(),
                                page.stream().map(Volume::id).collect(Collectors.toSet())),
                        MetaLeader.SURVEY_TIMEOUT_MS),
                dirs);
    }
}
