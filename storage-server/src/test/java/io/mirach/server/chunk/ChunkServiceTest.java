package io.mirach.server.chunk;

import static io.mirach.server.chunk.Commands.EPOCH;
import static io.mirach.server.chunk.Commands.EXTENT_BYTES;
import static io.mirach.server.chunk.Commands.HEAD;
import static io.mirach.server.chunk.Commands.PG;
import static io.mirach.server.chunk.Commands.VOLUME;
import static io.mirach.server.chunk.Commands.filled;
import static io.mirach.server.chunk.ServedVolume.admit;
import static io.mirach.server.chunk.ServedVolume.anyWrite;
import static io.mirach.server.chunk.ServedVolume.await;
import static io.mirach.server.chunk.ServedVolume.cause;
import static io.mirach.server.chunk.ServedVolume.failure;
import static io.mirach.server.chunk.ServedVolume.readRequest;
import static io.mirach.server.chunk.ServedVolume.statusRequest;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.BlockRange;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.cluster.SlotOrder;
import io.mirach.protocol.cluster.WriteGate;
import io.mirach.protocol.data.BlockStatusReply;
import io.mirach.protocol.data.BlockStatusReplyCodec;
import io.mirach.protocol.data.BlockStatusRequest;
import io.mirach.protocol.data.BlockStatusRequestCodec;
import io.mirach.protocol.data.ReadReply;
import io.mirach.protocol.data.ReadReplyCodec;
import io.mirach.protocol.data.ReadRequest;
import io.mirach.protocol.data.ReadRequestCodec;
import io.mirach.protocol.data.WriteRequest;
import io.mirach.protocol.data.WriteRequestCodec;
import io.mirach.protocol.data.ZeroRequest;
import io.mirach.protocol.data.ZeroRequestCodec;
import io.mirach.raft.OutcomeUnknownException;
import io.mirach.raft.RefusedException;
import io.mirach.server.TestRecords;
import io.mirach.server.chunk.service.ChunkService;
import io.mirach.server.chunk.service.VolumeTimes;
import io.mirach.server.store.StoreConfigs;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class ChunkServiceTest {
    @TempDir Path dir;
    private ServedVolume served;
    private Replica replica;
    private DirectLog log;
    private ChunkService service;
    private long nowNanos = -3;

    @BeforeEach
    void open() {
        served =
                new ServedVolume(
                        dir,
                        () -> nowNanos,
                        head -> CompletableFuture.completedFuture(Optional.empty()));
        replica = served.replica;
        log = served.log;
        service = served.service;
    }

    @AfterEach
    void close() {
        served.close();
    }

    /** It would ask a slot's former group for ever, so the refusal precedes all routing. */
    @Test
    void aSnapshotReaderThatIgnoresMovesIsRefusedAlsoWhereItsGroupIsNot() {
        PlacementGroupId elsewhere = new PlacementGroupId(99);
        ByteBuf read =
                ReadRequestCodec.encode(
                        new ReadRequest(
                                elsewhere,
                                VOLUME,
                                Optional.empty(),
                                Commands.HEAD,
                                0,
                                1,
                                Optional.empty()),
                        ByteBufAllocator.DEFAULT);
        assertThat(refusal(Opcode.READ, read.copy())).isEqualTo(ErrorCode.NO_SUCH_PLACEMENT_GROUP);
        assertThat(refusal(Opcode.READ, read.setByte(read.writerIndex() - 1, 0)))
                .isEqualTo(ErrorCode.CONFLICT);

        BlockStatusRequest status =
                new BlockStatusRequest(
                        elsewhere,
                        VOLUME,
                        Optional.empty(),
                        Commands.HEAD,
                        new BlockRange(0, 1),
                        1,
                        Optional.empty(),
                        OptionalLong.empty());
        assertThat(
                        refusal(
                                Opcode.BLOCK_STATUS,
                                BlockStatusRequestCodec.encode(status, ByteBufAllocator.DEFAULT)))
                .isEqualTo(ErrorCode.CONFLICT);
    }

    private ErrorCode refusal(Opcode opcode, ByteBuf body) {
        return failure(
                service.handlers(VolumeTimes.NONE).get(opcode).handle(Caller.anyone(""), body));
    }

    @Test
    void requestsOverTheWireAreAnswered() {
        WriteRequest write =
                Commands.writeRequest(Commands.identity(0, 1), 4096, filled(8192, 3), false);
        long before = replica.machine.visibleIndex();
        assertThat(handle(Opcode.WRITE, WriteRequestCodec.encode(write, ByteBufAllocator.DEFAULT)))
                .isEqualTo(ByteBuffer.allocate(Long.BYTES).putLong(before + 1).array());
        ZeroRequest zero = new ZeroRequest(PG, Commands.identity(0, 2), 8192, 4096);
        assertThat(handle(Opcode.ZERO, ZeroRequestCodec.encode(zero, ByteBufAllocator.DEFAULT)))
                .isEqualTo(ByteBuffer.allocate(Long.BYTES).putLong(before + 2).array());
        byte[] read =
                handle(
                        Opcode.READ,
                        ReadRequestCodec.encode(readRequest(0, 4), ByteBufAllocator.DEFAULT));
        ReadReply reply = ReadReplyCodec.decode(Unpooled.wrappedBuffer(read));
        assertThat(reply.present()).containsExactly(0b10);
        assertThat(ByteBufUtil.getBytes(reply.data())).isEqualTo(filled(4096, 3));
        byte[] status =
                handle(
                        Opcode.BLOCK_STATUS,
                        BlockStatusRequestCodec.encode(
                                statusRequest(0, 256, 10), ByteBufAllocator.DEFAULT));
        assertThat(BlockStatusReplyCodec.decode(Unpooled.wrappedBuffer(status)))
                .isEqualTo(new BlockStatusReply(256, List.of(new BlockRange(1, 1))));
        assertThat(
                        handle(
                                Opcode.GROUP_ORDER,
                                JsonBody.encode(
                                        new GroupOrder.DropVolume(PG, VOLUME),
                                        ByteBufAllocator.DEFAULT)))
                .isEmpty();
        assertThat(failure(service.read(readRequest(0, 1)))).isEqualTo(ErrorCode.NO_SUCH_VOLUME);
    }

    @Test
    void anOrderForTheRaftGroupBeforeARecoveryIsNotLogged() {
        GroupOrder drop = new GroupOrder.DropVolume(PG, VOLUME);
        assertThat(failure(send(drop, new UUID(1, 2)))).isEqualTo(ErrorCode.CONFLICT);
        await(service.read(readRequest(0, 1))).data().release();
        await(send(drop, Replica.GROUP)).release();
        assertThat(failure(service.read(readRequest(0, 1)))).isEqualTo(ErrorCode.NO_SUCH_VOLUME);
    }

    private CompletableFuture<ByteBuf> send(GroupOrder order, UUID raftGroup) {
        Object message = new AddressedOrder(order, Optional.of(raftGroup)).message();
        return service.handlers(VolumeTimes.NONE)
                .get(Opcode.GROUP_ORDER)
                .handle(Caller.anyone(""), JsonBody.encode(message, ByteBufAllocator.DEFAULT));
    }

    @Test
    void malformedBodiesAreRefused() {
        for (Opcode opcode : service.handlers(VolumeTimes.NONE).keySet()) {
            ByteBuf body = Unpooled.buffer().writeByte(1).writeByte(7);
            assertThat(
                            failure(
                                    service.handlers(VolumeTimes.NONE)
                                            .get(opcode)
                                            .handle(Caller.anyone(""), body)))
                    .isEqualTo(ErrorCode.MALFORMED);
            assertThat(body.refCnt()).isZero();
        }
    }

    @Test
    void writeDamagedOnItsWayIsNeverLogged() {
        WriteRequest write =
                Commands.writeRequest(Commands.identity(0, 1), 0, filled(4096, 3), false);
        write.crcs()[0] ^= 1;
        assertThat(failure(service.write(write))).isEqualTo(ErrorCode.CHECKSUM_MISMATCH);
        assertThat(write.data().refCnt()).isZero();
        assertThat(await(service.read(readRequest(0, 1))).present()).containsExactly(0);
    }

    @Test
    void refusalsOfTheLogKeepTheirMeaning() {
        UUID leader = new UUID(3, 3);
        log.refuse(new RefusedException(RefusedException.Reason.NOT_LEADER, Optional.of(leader)));
        Throwable notLeader = cause(service.write(anyWrite(1)));
        assertThat(((MirachException) notLeader).code()).isEqualTo(ErrorCode.NOT_LEADER);
        assertThat(((MirachException) notLeader).leaderHint()).contains(leader);
        log.refuse(new RefusedException(RefusedException.Reason.NOT_READY, Optional.empty()));
        assertThat(failure(service.write(anyWrite(1)))).isEqualTo(ErrorCode.NOT_READY);
        log.refuse(new RefusedException(RefusedException.Reason.BACK_PRESSURED, Optional.empty()));
        assertThat(failure(service.write(anyWrite(1)))).isEqualTo(ErrorCode.BACK_PRESSURED);
        log.refuse(new RefusedException(RefusedException.Reason.NO_SUCH_GROUP, Optional.empty()));
        assertThat(failure(service.write(anyWrite(1))))
                .isEqualTo(ErrorCode.NO_SUCH_PLACEMENT_GROUP);
        log.refuse(new OutcomeUnknownException("lost", null));
        assertThat(failure(service.write(anyWrite(1)))).isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
        log.refuse(new IllegalStateException("anything else"));
        assertThat(failure(service.write(anyWrite(1)))).isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
        log.refuse(null);
        log.refuseReads(new RefusedException(RefusedException.Reason.NOT_READY, Optional.empty()));
        assertThat(failure(service.read(readRequest(0, 1)))).isEqualTo(ErrorCode.NOT_READY);
    }

    @Test
    void writesBeyondTheLimitAreRefusedUntilOthersAreAnswered() {
        log.hold();
        byte[] extent = filled(EXTENT_BYTES, 1);
        int admitted = 0;
        CompletableFuture<Void> last = null;
        for (int i = 1; i <= 20; i++) {
            CompletableFuture<Void> write =
                    service.write(Commands.writeRequest(Commands.identity(0, i), 0, extent, false));
            if (write.isDone()) {
                assertThat(failure(write)).isEqualTo(ErrorCode.BACK_PRESSURED);
            } else {
                admitted++;
                last = write;
            }
        }
        assertThat(admitted).isEqualTo((1 << 20) / EXTENT_BYTES - 1);
        log.release();
        await(last);
        await(service.write(anyWrite(30)));
    }

    @Test
    void fullDiskStopsWritesAndNothingElse() {
        await(service.write(anyWrite(1)));
        replica.usableBytes.set(StoreConfigs.LOW);
        Awaitility.await().until(replica.machine.store().freeSpace()::isLow);
        WriteRequest write = anyWrite(2);
        assertThat(failure(service.write(write))).isEqualTo(ErrorCode.NO_SPACE);
        assertThat(write.data().refCnt()).isZero();
        await(service.write(unsettled(anyWrite(1))));
        await(service.write(unsettled(anyWrite(5))));
        await(service.read(readRequest(0, 1))).data().release();
        await(service.zero(new ZeroRequest(PG, Commands.identity(0, 2), 0, 4096)));
        await(service.order(admit(2, EPOCH)));
        replica.usableBytes.set(StoreConfigs.SCARCE);
        Awaitility.await().until(() -> !replica.machine.store().freeSpace().isLow());
        await(service.write(anyWrite(3)));
    }

    private static WriteRequest unsettled(WriteRequest write) {
        return new WriteRequest(
                write.placementGroup(),
                write.identity(),
                write.offsetBytes(),
                write.keepZeroes(),
                true,
                write.crcs(),
                write.data());
    }

    @Test
    void fullDiskOfAFollowerStopsWritesUntilItHasRoomAgainOrIsSilent() {
        UUID follower = new UUID(3, 3);
        UUID another = new UUID(4, 4);
        served.peerRoom.heard(follower, Set.of(new UUID(1, 1)), WriteGate.FULL);
        await(service.write(anyWrite(1)));
        served.peerRoom.heard(follower, Set.of(Replica.GROUP, new UUID(1, 1)), WriteGate.FULL);
        served.peerRoom.heard(another, Set.of(Replica.GROUP), WriteGate.OPEN);
        assertThat(failure(service.write(anyWrite(2)))).isEqualTo(ErrorCode.NO_SPACE);
        await(service.zero(new ZeroRequest(PG, Commands.identity(0, 2), 0, 4096)));
        await(service.order(admit(2, EPOCH)));
        served.peerRoom.heard(follower, Set.of(Replica.GROUP), WriteGate.OPEN);
        await(service.write(anyWrite(3)));

        served.peerRoom.heard(follower, Set.of(Replica.GROUP), WriteGate.FULL);
        nowNanos += TimeUnit.SECONDS.toNanos(5) - 1;
        assertThat(failure(service.write(anyWrite(4)))).isEqualTo(ErrorCode.NO_SPACE);
        nowNanos++;
        await(service.write(anyWrite(4)));
    }

    @Test
    void aFullGroupDoesNotFailAWriteForASlotThatHasLeft() {
        served.peerRoom.heard(new UUID(3, 3), Set.of(Replica.GROUP), WriteGate.FULL);
        assertThat(failure(service.write(anyWrite(1)))).isEqualTo(ErrorCode.NO_SPACE);

        await(service.order(new SlotOrder.Place(PG, Commands.VOLUME, 9, ~1L, true)));

        assertThat(failure(service.write(anyWrite(1)))).isEqualTo(ErrorCode.WRONG_PG);
    }

    @Test
    void writesWaitWhileAFollowerFreesSpace() {
        UUID follower = new UUID(3, 3);
        served.peerRoom.heard(follower, Set.of(Replica.GROUP), WriteGate.WAIT);
        WriteRequest write = anyWrite(1);
        assertThat(failure(service.write(write))).isEqualTo(ErrorCode.BACK_PRESSURED);
        assertThat(write.data().refCnt()).isZero();
        await(service.zero(new ZeroRequest(PG, Commands.identity(0, 2), 0, 4096)));
        served.peerRoom.heard(follower, Set.of(Replica.GROUP), WriteGate.OPEN);
        await(service.write(anyWrite(1)));
    }

    @Test
    void theFullestFollowerSlowsABusyVolumeUntilItHasRoomAgain() {
        UUID fullest = new UUID(7, 1);
        served.peerRoom.heard(fullest, Set.of(Replica.GROUP), WriteGate.slowedBy(1));
        served.peerRoom.heard(new UUID(7, 2), Set.of(Replica.GROUP), WriteGate.slowedBy(0.1));
        AtomicInteger next = new AtomicInteger(1);
        assertThat(isTaken(next, 16)).isTrue();
        assertThat(isTaken(next, 1)).isFalse();

        served.peerRoom.heard(fullest, Set.of(Replica.GROUP), WriteGate.OPEN);
        assertThat(isTaken(next, 16)).isTrue();
        assertThat(isTaken(next, 1)).isTrue();
    }

    private boolean isTaken(AtomicInteger next, int blocks) {
        byte[] data = new byte[blocks * 4096];
        var write = Commands.writeRequest(Commands.identity(0, next.get()), 0, data, true);
        boolean taken = await(service.write(write).handle((done, failure) -> failure == null));
        next.addAndGet(taken ? 1 : 0);
        return taken;
    }

    @Test
    void anUnsettledWriteDoesNotGetTheLastBytesOfADisk() {
        replica.usableBytes.set(1 << 20);
        Awaitility.await().until(replica.machine.store().freeSpace()::isLow);
        assertThat(failure(service.write(unsettled(anyWrite(1)))))
                .isEqualTo(ErrorCode.BACK_PRESSURED);
    }

    @Test
    void readsAreCheckedAsWritesAre() {
        await(service.write(anyWrite(1)));
        assertThat(failure(service.read(readRequest(new Epoch(9), HEAD, 0, 1))))
                .isEqualTo(ErrorCode.FENCED);
        assertThat(failure(service.read(readRequest(EPOCH, new LayerId(900), 0, 1))))
                .isEqualTo(ErrorCode.UNKNOWN_LAYER);
        assertThat(failure(service.read(readRequest(15, 2)))).isEqualTo(ErrorCode.OUT_OF_RANGE);
        assertThat(failure(service.read(readRequest(255, 2)))).isEqualTo(ErrorCode.OUT_OF_RANGE);
        assertThat(failure(service.blockStatus(statusRequest(0, 257, 1))))
                .isEqualTo(ErrorCode.OUT_OF_RANGE);
        log.propose(Commands.seal(HEAD, new LayerId(200), 1)).join();
        assertThat(failure(service.read(readRequest(0, 1)))).isEqualTo(ErrorCode.STALE_LAYER);
        assertThat(failure(service.blockStatus(statusRequest(0, 1, 1))))
                .isEqualTo(ErrorCode.STALE_LAYER);
        ReadReply reply = await(service.read(readRequest(EPOCH, new LayerId(200), 0, 1)));
        assertThat(ByteBufUtil.getBytes(reply.data())).isEqualTo(filled(4096, 1));
        reply.data().release();
    }

    @Test
    void damagedBlockIsNotServedAndIsReported() {
        ByteBuf intact = Commands.write(0, 1, filled(4096, 1));
        ByteBuf broken = intact.copy();
        intact.release();
        broken.setInt(56, 12345);
        log.propose(broken).join();
        assertThat(failure(service.read(readRequest(0, 1)))).isEqualTo(ErrorCode.DAMAGED_BLOCK);
        assertThat(replica.damage.blocks).extracting(RecordedDamage.Block::block).containsOnly(0L);
    }

    @Test
    void ofTwoReplicasOfAGroupTheOneThatLeadsAnswers(@TempDir Path otherDisk) {
        UUID otherDir = new UUID(8, 9);
        RefusedException follows =
                new RefusedException(RefusedException.Reason.NOT_LEADER, Optional.empty());
        try (ServedVolume other =
                new ServedVolume(
                        otherDisk,
                        () -> 0,
                        head -> CompletableFuture.completedFuture(Optional.empty()))) {
            other.log.refuse(follows);
            assertThat(service.serve(otherDir, PG, other.log, other.replica.machine)).isTrue();
            assertThat(service.serve(Replica.DIR, PG, log, replica.machine)).isFalse();
            await(service.write(anyWrite(1)));

            log.refuse(follows);
            assertThat(failure(service.write(anyWrite(2)))).isEqualTo(ErrorCode.NOT_LEADER);
            other.log.refuse(null);
            await(service.write(anyWrite(2)));

            service.stopIf((dataDir, id, machine) -> dataDir.equals(Replica.DIR));
            await(service.write(anyWrite(3)));
        }
    }

    @Test
    void groupThatIsNotServedIsUnknown() {
        service.stopIf((dataDir, id, machine) -> id.equals(PG));
        assertThat(failure(service.write(anyWrite(1))))
                .isEqualTo(ErrorCode.NO_SUCH_PLACEMENT_GROUP);
        assertThat(failure(service.read(readRequest(0, 1))))
                .isEqualTo(ErrorCode.NO_SUCH_PLACEMENT_GROUP);
        assertThat(
                        failure(
                                service.order(
                                        new GroupOrder.DropVolume(
                                                new PlacementGroupId(9), VOLUME))))
                .isEqualTo(ErrorCode.NO_SUCH_PLACEMENT_GROUP);
    }

    @Test
    void badOrdersAreRefused() {
        assertThat(
                        failure(
                                service.order(
                                        TestRecords.openVolume(
                                                PG,
                                                new VolumeId(12),
                                                EXTENT_BYTES,
                                                Commands.SIZE_BYTES,
                                                List.of(64),
                                                new LayerId(101)))))
                .isEqualTo(ErrorCode.INVALID_ARGUMENT);
        assertThat(
                        failure(
                                service.order(
                                        TestRecords.openVolume(
                                                PG,
                                                new VolumeId(12),
                                                EXTENT_BYTES + 1,
                                                Commands.SIZE_BYTES,
                                                List.of(1),
                                                new LayerId(101)))))
                .isEqualTo(ErrorCode.INVALID_ARGUMENT);
    }

    @Test
    void blockStatusStopsAtTheMostRuns() {
        for (int i = 0; i < 6; i++) {
            await(
                    service.write(
                            Commands.writeRequest(
                                    Commands.identity(0, i + 1),
                                    i * 8192L,
                                    filled(4096, 1),
                                    false)));
        }
        assertThat(await(service.blockStatus(statusRequest(0, 256, 4))))
                .isEqualTo(
                        new BlockStatusReply(
                                8,
                                List.of(
                                        new BlockRange(0, 1),
                                        new BlockRange(2, 1),
                                        new BlockRange(4, 1),
                                        new BlockRange(6, 1))));
        assertThat(await(service.blockStatus(statusRequest(8, 248, 4))))
                .isEqualTo(
                        new BlockStatusReply(
                                256, List.of(new BlockRange(8, 1), new BlockRange(10, 1))));
    }

    private byte[] handle(Opcode opcode, ByteBuf body) {
        ByteBuf reply =
                await(
                        service.handlers(VolumeTimes.NONE)
                                .get(opcode)
                                .handle(Caller.anyone(""), body));
        byte[] bytes = ByteBufUtil.getBytes(reply);
        reply.release();
        return bytes;
    }
}
