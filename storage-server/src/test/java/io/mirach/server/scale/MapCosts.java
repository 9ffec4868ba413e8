package io.mirach.server.scale;

import static io.mirach.server.TestRecords.bareVolume;
import static io.mirach.server.TestRecords.exportOf;
import static io.mirach.server.TestRecords.scheduleWith;
import static io.mirach.server.TestRecords.snapshotOf;
import static io.mirach.server.scale.SeededCluster.cpuMs;
import static io.mirach.server.scale.SeededCluster.heapMib;
import static io.mirach.server.scale.SeededCluster.print;
import static io.mirach.server.scale.SeededCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.client.MapPoll;
import io.mirach.client.MirachClient;
import io.mirach.client.MirachClientConfig;
import io.mirach.client.MirachClients;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.Pulse;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.LayerId;
import io.mirach.model.Lifecycle;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Project;
import io.mirach.model.Slot;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeTable;
import io.mirach.protocol.Frame;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.MapScope;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.metadata.AccessCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.audit.AuditLog;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.event.EventLog;
import io.mirach.server.metadata.key.MasterKeys;
import io.mirach.server.metadata.move.SlotMoves;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * For {@code bench/scale map}: what a large map costs the meta leader and a gateway. Those are real
 * processes, and CPU time is the whole process's. All other nodes and gateways run in this one.
 */
public final class MapCosts {
    private static final int SNAPSHOTS = 100;
    private static final int PER_GATEWAY = 10;
    private static final long DAY_MS = 86_400_000;

    private final SeededCluster cluster;
    private final SimulatedNodes nodes;
    private final int volumes;
    private final ClusterImage topology;
    private final ScheduledExecutorService announcer = Executors.newSingleThreadScheduledExecutor();
    private final List<MirachClient> gateways = new ArrayList<>();

    private MapCosts(SeededCluster cluster, SimulatedNodes nodes, int volumes) {
        this.cluster = cluster;
        this.nodes = nodes;
        this.volumes = volumes;
        this.topology = cluster.seed(this::filled).topology();
    }

    /**
     * @param arguments the launcher, an empty folder, how many volumes, how many nodes
     */
    public static void main(String[] arguments) throws Exception {
        int volumes = Integer.parseInt(arguments[2]);
        System.out.printf(
                "%d volumes with %d snapshots each, %s nodes%n", volumes, SNAPSHOTS, arguments[3]);
        try (SeededCluster cluster =
                        new SeededCluster(Path.of(arguments[0]), Path.of(arguments[1]));
                SimulatedNodes nodes = new SimulatedNodes(Integer.parseInt(arguments[3]))) {
            MapCosts costs = new MapCosts(cluster, nodes, volumes);
            try {
                costs.measure();
            } finally {
                costs.announcer.shutdownNow();
                costs.gateways.forEach(MirachClient::close);
            }
        }
    }

    /** Today's snapshots are due, and wait until the quota is lifted. */
    private MetaState filled(MetaState formed) {
        long nowMs = System.currentTimeMillis();
        ClusterImage image = nodes.addTo(formed.image().orElseThrow(), nowMs);
        List<PlacementGroupId> groups = image.placementGroups().keySet().stream().skip(3).toList();
        Lifecycle daily =
                Lifecycle.NEW.scheduled(
                        Optional.of(
                                scheduleWith(
                                        List.of(
                                                new SnapshotSchedule.Rule(
                                                        DAY_MS, (SNAPSHOTS + 1) * DAY_MS)))));
        VolumeTable table = VolumeTable.EMPTY;
        for (int number = 1; number <= volumes; number++) {
            List<Snapshot> snapshots = new ArrayList<>();
            for (long age = 0; age < SNAPSHOTS; age++) {
                long atMs = nowMs - (SNAPSHOTS - age) * DAY_MS;
                long id = age * volumes + number;
                snapshots.add(
                        snapshotOf(
                                        id,
                                        SnapshotSchedule.nameAt(atMs),
                                        new LayerId(id),
                                        100L << 30,
                                        Snapshot.State.READY,
                                        atMs)
                                .bySchedule());
            }
            List<PlacementGroupId> slots =
                    IntStream.range(number * Slot.COUNT, (number + 1) * Slot.COUNT)
                            .mapToObj(slot -> groups.get(slot % groups.size()))
                            .toList();
            table =
                    table.with(
                            bareVolume(
                                            new VolumeId(number),
                                            "vm-" + number,
                                            100L << 30,
                                            Volume.DEFAULT_EXTENT_BYTES,
                                            slots,
                                            new LayerId((long) SNAPSHOTS * volumes + number),
                                            Volume.State.AVAILABLE,
                                            nowMs)
                                    .withSnapshots(snapshots)
                                    .with(daily));
        }
        Project full =
                new Project(
                        VolumeLabels.DEFAULT_PROJECT,
                        new Project.Quota(
                                Project.Quota.UNLIMITED,
                                Project.Quota.UNLIMITED,
                                0,
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty()),
                        Optional.empty());
        return new MetaState(
                Optional.of(
                        image.at(2L * SNAPSHOTS * volumes)
                                .with(table)
                                .withProjects(Map.of(full.name(), full))),
                new MetaState.Counters(volumes + 1, (SNAPSHOTS + 1L) * volumes + 1, 1, 1),
                formed.level(),
                Map.of(),
                Optional.empty(),
                AuditLog.EMPTY,
                Optional.empty(),
                Backups.NONE,
                EventLog.EMPTY,
                MetaState.EMPTY.hostSecrets(),
                MetaState.EMPTY.alerts(),
                SlotMoves.NONE,
                MasterKeys.NONE);
    }

    private void measure() throws Exception {
        long begun = System.nanoTime();
        cluster.startNodes();
        until(() -> !cluster.admin().projects().isEmpty());
        print("start of three members, side by side", (System.nanoTime() - begun) / 1e9, "s");
        nodes.start(topology);
        for (int gateway = 0; gateway < volumes / 100; gateway++) {
            attach(gateway);
        }
        Process leader = cluster.leader();
        snapshots(leader);
        for (int minute = 1; minute <= 5; minute++) {
            share("leader at rest, minute " + minute, leader);
        }
        nodes.written(true);
        share("leader while all groups take writes", leader);
        nodes.written(false);
        assertThat(cluster.leader()).isSameAs(leader);
        gateway();
        cluster.timeCalls("vm-1");
        cluster.timeCommand("volume", "ls");
        cluster.timeCommand("snapshot", "ls");
        print("heap of the leader", heapMib(leader), "MiB");
    }

    private void attach(int number) {
        String name = "hypervisor-" + number;
        MirachClient client =
                MirachClients.connect(
                                MirachClientConfig.of(cluster.endpoints(), name, name, "secret"))
                        .join();
        gateways.add(client);
        Pulse.start(
                announcer,
                Duration.ZERO,
                Duration.ofSeconds(3),
                () -> client.registerGateway(MetaFixtures.gateway(name)));
        IntStream.range(0, PER_GATEWAY)
                .mapToObj(
                        i ->
                                client.attach(
                                        "vm-" + (1 + number + i * volumes / PER_GATEWAY),
                                        Attachment.Mode.READ_WRITE))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private void snapshots(Process leader) {
        Listener user = new Listener("hypervisor-0");
        Listener other = new Listener("idle");
        long orders = nodes.orders();
        cluster.admin()
                .setProject(
                        VolumeLabels.DEFAULT_PROJECT,
                        new Project.QuotaChange(
                                Optional.empty(),
                                Optional.empty(),
                                Optional.of(Project.Quota.UNLIMITED)));
        perVolume("taking a snapshot", leader, orders);
        print(
                "  to and from who uses the volume",
                (double) user.bytes.get() / PER_GATEWAY,
                "bytes");
        print("  to and from all others", (double) other.bytes.get() / volumes, "bytes");

        orders = nodes.orders();
        MetaGroup meta = nodes.meta(topology, nodes.connect("deleter"));
        AtomicInteger asked = new AtomicInteger();
        long before = orders;
        Future<?> deleting =
                announcer.scheduleWithFixedDelay(
                        () -> {
                            // As many at once as a schedule has.
                            while (asked.get()
                                    < Math.min(
                                            volumes, (nodes.orders() - before) / Slot.COUNT + 64)) {
                                int number = asked.incrementAndGet();
                                meta.change(
                                        new SnapshotCommand.DeleteSnapshot(
                                                new VolumeId(number),
                                                number,
                                                System.currentTimeMillis()),
                                        SeededCluster.PATIENCE);
                            }
                        },
                        0,
                        10,
                        TimeUnit.MILLISECONDS);
        perVolume("deleting a snapshot", leader, orders);
        deleting.cancel(false);
        assertThat(cluster.admin().projects().get(0).use().snapshots())
                .isEqualTo((long) SNAPSHOTS * volumes);
    }

    /** Until each group of each volume has had an order. The first half warms up. */
    private void perVolume(String what, Process leader, long ordersBefore) {
        long all = (long) volumes * Slot.COUNT;
        long begun = System.nanoTime();
        until(() -> nodes.orders() - ordersBefore >= all / 2);
        long left = ordersBefore + all - nodes.orders();
        double cpuMs = cpuMs(leader);
        until(() -> nodes.orders() - ordersBefore >= all);
        print(
                what + ", CPU of the leader",
                (cpuMs(leader) - cpuMs) * Slot.COUNT / left,
                "ms; all in " + (System.nanoTime() - begun) / 1_000_000_000 + " s");
    }

    /** Of one minute. After a change of load, the compiler has its part in that. */
    private static void share(String what, Process process) throws InterruptedException {

        double cpuMs = cpuMs(process);
        assertThat(process.waitFor(60, TimeUnit.SECONDS)).isFalse();
        print(what, (cpuMs(process) - cpuMs) / 600, "% of a core");
    }

    private void gateway() throws IOException {
        Process first = cluster.startGateway("real");
        until(() -> cluster.admin().gateways().size() > gateways.size());
        MetaGroup meta = nodes.meta(topology, nodes.connect("orderer"));
        for (int i = 0; i < PER_GATEWAY; i++) {
            meta.change(
                            new AccessCommand.SetExport(
                                    exportOf(
                                            new VolumeId(volumes - i),
                                            "real",
                                            Attachment.Mode.READ_WRITE,
                                            0),
                                    false,
                                    0,
                                    List.of()),
                            SeededCluster.PATIENCE)
                    .join()
                    .orThrow();
        }
        first.destroy();
        first.onExit().join();
        long begun = System.nanoTime();
        Process gateway = cluster.startGateway("real");
        print(
                "start of a gateway with " + PER_GATEWAY + " volumes",
                (System.nanoTime() - begun) / 1e9,
                "s");
        until(
                () ->
                        cluster.admin().attachments().stream()
                                        .filter(
                                                held ->
                                                        held.gateway().equals("real")
                                                                && held.state()
                                                                        == Attachment.State.LIVE)
                                        .count()
                                == PER_GATEWAY);
        print("  its heap", heapMib(gateway), "MiB");
    }

    /** Polls as a gateway does, and counts the frames of the polls that bring news. */
    private final class Listener {
        final AtomicLong bytes = new AtomicLong();
        private final AtomicLong lastPoll = new AtomicLong();
        private final MapPoll member;

        Listener(String gateway) {
            NodeConnections connections = nodes.connect(gateway);
            member =
                    new MapPoll(
                            request ->
                                    connections
                                            .request(
                                                    topology.metaAddresses().get(0),
                                                    Opcode.GET_MAP,
                                                    counted(
                                                            JsonBody.encode(
                                                                    request,
                                                                    ByteBufAllocator.DEFAULT)),
                                                    SeededCluster.PATIENCE)
                                            .thenApply(this::counted),
                            Runnable::run);
            follow(
                    member.part(
                                    Optional.empty(),
                                    MapScope.ofGateway(gateway, Set.of()),
                                    Duration.ZERO)
                            .join()
                            .orElseThrow());
        }

        private ByteBuf counted(ByteBuf body) {
            lastPoll.addAndGet(Frame.REPLY_HEADER_BYTES + body.readableBytes());
            return body;
        }

        private void follow(MapPoll.Known known) {
            lastPoll.set(0);
            long begun = System.nanoTime();
            Duration wait = Duration.ofSeconds(20);
            member.part(Optional.of(known), known.scope(), wait)
                    .thenAccept(
                            next -> {
                                if (System.nanoTime() - begun < wait.toNanos()) {
                                    bytes.addAndGet(lastPoll.get());
                                }
                                follow(next.orElse(known));
                            });
        }
    }
}
