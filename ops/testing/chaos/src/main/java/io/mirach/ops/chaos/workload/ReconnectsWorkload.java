package io.mirach.ops.chaos.workload;

import io.mirach.client.transport.EventLoops;
import io.mirach.model.Block;
import io.mirach.model.Volume;
import io.mirach.nbd.NbdLimits;
import io.mirach.nbd.NbdProtocol;
import io.mirach.nbd.client.NbdUriParts;
import io.mirach.ops.chaos.cluster.BlockDevice.DeviceGoneException;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.Gateway;
import io.mirach.ops.chaos.history.History;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import io.mirach.ops.chaos.history.RegisterValue;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * A client gives up a connection whose write waits for the gateway's memory, and writes newer data
 * on another one. The history lets an unanswered write take effect at any time, so this class
 * checks by itself that the newer data stays.
 */
public final class ReconnectsWorkload implements GatewayWorkload {
    private static final String VOLUME = "reconnects";
    private static final String HOGS_VOLUME = "hogs";
    private static final int VOLUME_BYTES = NbdProtocol.MAX_PAYLOAD_BYTES;
    private static final int EXTENT_BYTES = Volume.DEFAULT_EXTENT_BYTES;
    // Half of the memory is the pool that large requests queue for.
    private static final long HOGS =
            NbdLimits.DEFAULT.memoryBytes() / 2 / NbdProtocol.MAX_PAYLOAD_BYTES;
    private static final int MORE_THAN_LENT_BYTES = NbdProtocol.MAX_PAYLOAD_BYTES;
    private static final Duration CONNECT_PAUSE = Duration.ofMillis(200);

    private final Cluster cluster;
    private final History history;
    private final Gateway gateway;
    private final EventLoops loops = EventLoops.start("chaos-reconnects", 1);
    private final Guest guest;

    public ReconnectsWorkload(Cluster cluster, History history, Random random) {
        this.cluster = cluster;
        this.history = history;
        this.gateway = cluster.newGateway();
        this.guest = new Guest(new Random(random.nextLong()));
    }

    @Override
    public Gateway gateway() {
        return gateway;
    }

    @Override
    public void start() throws InterruptedException {
        cluster.createVolume(VOLUME, VOLUME_BYTES, EXTENT_BYTES);
        cluster.createVolume(HOGS_VOLUME, VOLUME_BYTES, EXTENT_BYTES);
        gateway.start();
        guest.start();
        confirmAll();
    }

    @Override
    public void confirmAll() throws InterruptedException {
        gateway.requireAlive();
        RestartingProgram.confirmAll(List.of(guest));
    }

    private final class Guest extends RestartingProgram {
        private static final String NAME = "guest";

        private final Random random;
        // By block, if the last write to it was acknowledged.
        private final Map<Long, Long> newest = new HashMap<>();

        Guest(Random random) {
            super(NAME);
            this.random = random;
        }

        @Override
        protected void live(Life life) throws InterruptedException {
            try (NbdDisk sibling = new NbdDisk(anyWay(), loops)) {
                do {
                    Duration shortage = Duration.ofMillis(100 + random.nextInt(1200));
                    useUpMemory(shortage);
                    reconnect(sibling);
                    cluster.clock().pause(shortage);
                    requireNewest(sibling);
                    life.confirmed();
                } while (life.goesOn());
            } catch (DeviceGoneException | IOException e) {
                cluster.clock().pause(CONNECT_PAUSE);
            }
        }

        private NbdUriParts anyWay() {
            return random.nextBoolean() ? gateway.uri(VOLUME) : gateway.tcpUri(VOLUME);
        }

        /** It ends by time, since a new session may have to wait for its end. */
        private void useUpMemory(Duration shortage) throws IOException {
            for (int i = 0; i < HOGS; i++) {
                HastyConnection hog = new HastyConnection(gateway.uri(HOGS_VOLUME));
                loops.next()
                        .schedule(
                                () -> {
                                    hog.close();
                                    return hog;
                                },
                                shortage.toMillis(),
                                TimeUnit.MILLISECONDS);
                hog.announceWrite();
            }
        }

        private void reconnect(NbdDisk sibling) throws IOException, InterruptedException {
            long block =
                    (long) random.nextInt(VOLUME_BYTES / EXTENT_BYTES) * EXTENT_BYTES / Block.BYTES;
            newest.remove(block);
            try (HastyConnection dying = new HastyConnection(anyWay())) {
                dying.send(NbdProtocol.CMD_READ, 0, MORE_THAN_LENT_BYTES);
                byte[] old = content(block, history.beginWrite(NAME, 0, block));
                dying.send(NbdProtocol.CMD_WRITE, block * Block.BYTES, Block.BYTES, old);
                if (random.nextBoolean()) {
                    dying.fillSocket();
                }
            }
            if (random.nextBoolean()) {
                write(sibling, block);
            } else {
                try (NbdDisk successor = new NbdDisk(anyWay(), loops)) {
                    write(successor, block);
                }
            }
        }

        private void write(NbdDisk disk, long block) throws InterruptedException {
            History.Call call = history.beginWrite(NAME, 0, block);
            disk.write(block, content(block, call), true);
            call.acknowledged();
            newest.put(block, call.value());
        }

        private void requireNewest(NbdDisk disk) throws InterruptedException {
            for (Map.Entry<Long, Long> each : newest.entrySet()) {
                long block = each.getKey();
                History.Call call = history.beginRead(NAME, 0, block);
                OptionalLong read =
                        RegisterValue.decode(block, Unpooled.wrappedBuffer(disk.read(block)));
                call.returned(read);
                if (!read.equals(OptionalLong.of(each.getValue()))) {
                    throw new PromiseBrokenException(
                            "block %d holds value %d, but %d was written last"
                                    .formatted(block, read.orElse(-1), each.getValue()));
                }
            }
        }
    }

    private static byte[] content(long block, History.Call write) {
        ByteBuf content = RegisterValue.encode(block, write.value());
        try {
            return ByteBufUtil.getBytes(content);
        } finally {
            content.release();
        }
    }

    @Override
    public void close() {
        guest.close();
        loops.close();
    }
}
