package io.mirach.nvme;

import static io.mirach.nvme.HostPdus.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.client.VolumeIo;
import io.mirach.client.transport.EventLoops;
import io.mirach.model.Attachment;
import io.mirach.model.HostOrder;
import io.mirach.model.HostSecrets;
import io.mirach.model.NvmeAddress;
import io.mirach.model.VolumeId;
import io.mirach.os.LocalPeers;
import io.mirach.serving.MemoryBudget;
import io.mirach.testing.SparseVolume;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/** A real target with one subsystem, whose cluster and clock are the test's. */
final class OneSubsystem implements AutoCloseable, Subsystem.Cluster, SubsystemCatalog {
    static final String HOST = "nqn.2014-08.org.example:host";
    static final long SIZE_BYTES = 16 << 20;
    static final int LOOPS = 6;
    static final int MEMORY_BYTES = 4 << 20;
    static final UUID NAMESPACE = new UUID(3, 4);

    /** A controller with one I/O queue. */
    record Host(RawHost admin, RawHost io, int controller) {
        /** As Linux does after a notice. 1 is optimized, 2 non-optimized, 3 inaccessible. */
        int readPathState() {
            return admin.call(entry(0x02, 9, -1, 52, 0x0c | (12 << 16))).page().get(32);
        }

        void requestEvent() {
            admin.send(entry(0x0c, 31, 0, 0));
        }

        /** Returns once the target has handled all that was sent on the I/O queue. */
        void syncIo() {
            assertThat(io.call(entry(0x55, 99, 1, 0)).id()).isEqualTo(99);
        }

        void syncAdmin() {
            assertThat(admin.call(entry(0x18, 8, 0, 0)).id()).isEqualTo(8);
        }
    }

    final Subsystem subsystem;
    NvmeAddress address;
    final MemoryBudget budget = new MemoryBudget(0, MEMORY_BYTES);
    final ConcurrentLinkedQueue<CompletableFuture<VolumeIo>> takeovers =
            new ConcurrentLinkedQueue<>();
    volatile boolean hearsLeader = true;
    volatile boolean hasKey = true;
    volatile boolean due;
    final List<Subsystem> others = new CopyOnWriteArrayList<>();
    final Map<Long, HostSecrets> secretsByVersion = new ConcurrentHashMap<>();
    volatile Runnable onRefresh = () -> {};
    private final AtomicLong nanos = new AtomicLong();
    private final EventLoops loops = EventLoops.start("target", LOOPS);
    private final NvmeServer server;
    private final List<RawHost> hosts = new ArrayList<>();

    OneSubsystem() {
        this(Attachment.Mode.READ_WRITE, "nvme://127.0.0.1:0", Duration.ofMinutes(1), 100);
    }

    OneSubsystem(Attachment.Mode mode, String listen, Duration patience, int connections) {
        this(mode, listen, patience, connections, false, true);
    }

    OneSubsystem(
            Attachment.Mode mode,
            String listen,
            Duration patience,
            int connections,
            boolean requireAuthentication,
            boolean authenticateDiscovery) {
        this(
                mode,
                listen,
                new NvmeLimits(
                        connections,
                        patience,
                        patience,
                        Duration.ofMinutes(1),
                        MEMORY_BYTES / 2,
                        requireAuthentication
                                ? NvmeLimits.WithoutSecret.NOBODY
                                : NvmeLimits.WithoutSecret.LOCAL_ROOT,
                        authenticateDiscovery),
                new LocalPeers());
    }

    OneSubsystem(Attachment.Mode mode, String listen, NvmeLimits limits, LocalPeers peers) {
        subsystem =
                new Subsystem(
                        new Subsystem.Names("db", NAMESPACE, "b"), order(mode), SIZE_BYTES, this);
        server = new NvmeServer(this, limits, budget, loops, peers);
        address = server.listen(NvmeAddress.parse(listen));
    }

    static HostOrder order(Attachment.Mode mode, String... addresses) {
        return new HostOrder(
                new VolumeId(1),
                HOST,
                mode,
                new UUID(1, 2),
                List.of(new HostOrder.Path("a", false), new HostOrder.Path("b", true)),
                List.of(addresses),
                Optional.empty(),
                Optional.empty());
    }

    static byte[] filled(int length, int value) {
        byte[] bytes = new byte[length];
        Arrays.fill(bytes, (byte) value);
        return bytes;
    }

    /** The gateway holds the attachment from now on. */
    SparseVolume attach() {
        due = true;
        subsystem.look();
        due = false;
        return grant();
    }

    /** Of the takeover that has been asked for. */
    SparseVolume grant() {
        SparseVolume volume = new SparseVolume("db", SIZE_BYTES);
        takeovers.remove().complete(volume);
        return volume;
    }

    void pass(Duration time) {
        nanos.addAndGet(time.toNanos());
        subsystem.look();
    }

    /** Later connections go to another address of the gateway. */
    void useAnotherNetwork() {
        address = server.listen(NvmeAddress.parse("nvme://127.0.0.1:0"));
    }

    RawHost open(boolean digests) {
        RawHost host = new RawHost(address, digests);
        hosts.add(host);
        return host;
    }

    /** Its Connect is yet to be answered. */
    RawHost connecting(int queue, int controller, boolean digests) {
        RawHost host = open(digests).initialize();
        host.sendConnect(queue, controller, subsystem.order().subsystemNqn(), HOST, 0);
        return host;
    }

    Host connect(boolean digests) {
        return complete(connecting(0, 0xffff, digests));
    }

    /** Goes on from the Connect of an admin queue. */
    Host complete(RawHost admin) {
        RawHost.Answer connected = admin.answer();
        assertThat(connected.status()).isZero();
        assertThat(admin.call(entry(0x7f, 1, 0, 0, 0, 0x14, 0x46_0001)).status()).isZero();
        assertThat(admin.call(entry(0x09, 2, 0, 0, 0x0b, 0x900)).status()).isZero();
        RawHost io = connecting(1, (int) connected.result(), admin.pdus.dataDigest());
        assertThat(io.answer().status()).isZero();
        return new Host(admin, io, (int) connected.result());
    }

    @Override
    public CompletableFuture<VolumeIo> takeOver() {
        CompletableFuture<VolumeIo> asked = new CompletableFuture<>();
        takeovers.add(asked);
        return asked;
    }

    @Override
    public boolean isDue() {
        return due;
    }

    @Override
    public boolean hasKey() {
        return hasKey;
    }

    @Override
    public boolean hearsLeader() {
        return hearsLeader;
    }

    @Override
    public void changed() {}

    @Override
    public List<Subsystem> all() {
        return Stream.concat(Stream.of(subsystem), others.stream()).toList();
    }

    @Override
    public CompletableFuture<HostSecrets> secretsOf(HostOrder order) {
        return CompletableFuture.supplyAsync(
                () -> order.secretsVersion().map(secretsByVersion::get).orElseThrow());
    }

    @Override
    public long nanoTime() {
        return nanos.get();
    }

    @Override
    public Optional<Subsystem> known(String nqn) {
        return Optional.of(subsystem).filter(one -> one.order().subsystemNqn().equals(nqn));
    }

    @Override
    public CompletableFuture<Void> refresh() {
        onRefresh.run();
        return hearsLeader
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(new IllegalStateException("no leader"));
    }

    /** Fails unless all memory comes back. */
    @Override
    public void close() {
        hosts.forEach(RawHost::close);
        try {
            await().until(() -> budget.freeBytes() == MEMORY_BYTES);
        } finally {
            server.close();
            loops.close();
        }
    }
}
