package io.mirach.bench;

import io.mirach.admin.AdminClient;
import io.mirach.admin.CloneRequest;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.HostClient;
import io.mirach.admin.HostOrderRequest;
import io.mirach.admin.HostOrderView;
import io.mirach.bench.nvme.NvmeHost;
import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.ClusterChoice;
import io.mirach.client.transport.EventLoops;
import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.model.NvmeAddress;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * The time from a volume's creation at the API to its first read over NVMe/TCP. See
 * bench/first-read.
 */
public final class FirstReads {
    private static final String IMAGE = "image";
    private static final String HOST = "nqn.2026-01.io.mirach:bench";
    private static final int MIB = 1 << 20;
    private static final int AT_ONCE = 100;
    private static final int CHECKED_BLOCKS = 64;

    /** Each counts from just before the creation. */
    private record Times(long createdNanos, long orderedNanos, long readNanos) {}

    private final AdminClient admin;
    private final EventLoops loops;
    private final long sizeBytes;

    private FirstReads(AdminClient admin, EventLoops loops, long sizeBytes) {
        this.admin = admin;
        this.loops = loops;
        this.sizeBytes = sizeBytes;
    }

    /** Takes the number of rounds and the image's GiB. It leaves its volumes behind. */
    public static void main(String[] arguments) throws Exception {
        CliContext context =
                new CliContext(
                        System.getenv(),
                        Path.of(""),
                        false,
                        CliClock.system(),
                        InputStream.nullInputStream());
        AdminClient admin = new ClusterChoice(context, Optional.empty()).client();
        try (EventLoops loops = EventLoops.start("host", 1)) {
            new FirstReads(admin, loops, Long.parseLong(arguments[1]) << 30)
                    .run(Integer.parseInt(arguments[0]));
        }
    }

    private void run(int rounds) throws Exception {
        fillImage();
        List<Times> empty = new ArrayList<>();
        List<Times> clones = new ArrayList<>();
        for (int round = 0; round < 2 * rounds; round++) {
            empty.add(measure("empty-" + round, false));
            clones.add(measure("clone-" + round, true));
        }
        System.out.println("ms until, median / longest\tcreated\tordered\tread");
        print("empty volume", empty.subList(rounds, 2 * rounds));
        print("clone", clones.subList(rounds, 2 * rounds));

        CompletableFuture<Void> start = new CompletableFuture<>();
        List<CompletableFuture<Times>> rush =
                IntStream.range(0, AT_ONCE)
                        .mapToObj(
                                n ->
                                        start.thenApplyAsync(
                                                go -> measure("rush-" + n, true),
                                                task -> new Thread(task).start()))
                        .toList();
        start.complete(null);
        print(AT_ONCE + " clones at once", rush.stream().map(CompletableFuture::join).toList());
    }

    private void fillImage() throws Exception {
        admin.createVolume(new CreateVolumeRequest(IMAGE, sizeBytes, 0));
        HostOrderView order = order(IMAGE);
        try (NvmeHost host = connect(order)) {
            RequestPipeline writes = new RequestPipeline(8);
            for (long at = 0; at < sizeBytes; at += MIB) {
                long offsetBytes = at;
                ByteBuf data = imageAt(at, MIB);
                writes.submitted(onLoop(host, () -> host.write(offsetBytes, data)));
            }
            writes.drain();
        }
        new HostClient(admin).withdraw(IMAGE, HOST);
    }

    private static <T> CompletableFuture<T> onLoop(
            NvmeHost host, Supplier<CompletableFuture<T>> request) {
        return CompletableFuture.supplyAsync(request, host.loop()).thenCompose(reply -> reply);
    }

    private static ByteBuf imageAt(long offsetBytes, int lengthBytes) {
        ByteBuf data = Unpooled.wrappedBuffer(new byte[lengthBytes]);
        for (int at = 0; at < lengthBytes; at += Long.BYTES) {
            data.setLong(at, new SplittableRandom(offsetBytes + at).nextLong());
        }
        return data;
    }

    private Times measure(String name, boolean clone) {
        long startNanos = System.nanoTime();
        if (clone) {
            // Of the volume and not of a snapshot, as Cinder's image cache and Proxmox's templates
            // do.
            admin.cloneVolume(IMAGE, CloneRequest.of(name, Optional.empty(), Optional.empty()));
        } else {
            admin.createVolume(new CreateVolumeRequest(name, sizeBytes, 0));
        }
        long createdNanos = System.nanoTime() - startNanos;
        HostOrderView order = order(name);
        long orderedNanos = System.nanoTime() - startNanos;
        try (NvmeHost host = connect(order)) {
            check(name, host, 0, clone);
            Times times = new Times(createdNanos, orderedNanos, System.nanoTime() - startNanos);
            new SplittableRandom(name.hashCode())
                    .longs(CHECKED_BLOCKS, 0, sizeBytes / Block.BYTES)
                    .forEach(block -> check(name, host, block * Block.BYTES, clone));
            return times;
        }
    }

    private HostOrderView order(String volume) {
        var request =
                new HostOrderRequest(
                        HOST,
                        List.of(),
                        Attachment.Mode.SHARED,
                        List.of(),
                        false,
                        Optional.empty(),
                        Optional.empty());
        return new HostClient(admin).order(volume, request, Duration.ofSeconds(60));
    }

    private NvmeHost connect(HostOrderView order) {
        NvmeAddress address = NvmeAddress.parse(order.paths().get(0).nvmeUris().get(0));
        return NvmeHost.connect(
                new NvmeHost.Settings(address, order.subsystem(), HOST, 1, false), loops);
    }

    private static void check(String name, NvmeHost host, long offsetBytes, boolean clone) {
        ByteBuf found = onLoop(host, () -> host.read(offsetBytes, Block.BYTES)).join();
        boolean right =
                found.equals(
                        clone
                                ? imageAt(offsetBytes, Block.BYTES)
                                : Unpooled.wrappedBuffer(new byte[Block.BYTES]));
        found.release();
        if (!right) {
            throw new IllegalStateException(name + " has wrong bytes at " + offsetBytes);
        }
    }

    private static void print(String what, List<Times> all) {
        System.out.println(
                String.join(
                        "\t",
                        what,
                        figures(all, Times::createdNanos),
                        figures(all, Times::orderedNanos),
                        figures(all, Times::readNanos)));
    }

    private static String figures(List<Times> all, ToLongFunction<Times> step) {
        long[] ms = all.stream().mapToLong(step).map(nanos -> nanos / 1_000_000).sorted().toArray();
        return ms[ms.length / 2] + " / " + ms[ms.length - 1];
    }
}
