package io.mirach.server.chunk;

import static io.mirach.server.chunk.Commands.EPOCH;
import static io.mirach.server.chunk.Commands.HEAD;
import static io.mirach.server.chunk.Commands.PG;
import static io.mirach.server.chunk.Commands.VOLUME;
import static io.mirach.server.chunk.ServedVolume.await;
import static io.mirach.server.chunk.ServedVolume.failure;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Epoch;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.data.Permit;
import io.mirach.protocol.data.PermitCodec;
import io.mirach.protocol.data.ReadPosition;
import io.mirach.protocol.data.ReadRequest;
import io.mirach.protocol.data.WriteReplyCodec;
import io.mirach.protocol.data.WriteRequest;
import io.mirach.protocol.data.WriteRequestCodec;
import io.mirach.raft.RefusedException;
import io.mirach.raft.RoleChange;
import io.mirach.server.chunk.service.VolumeTimes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Permits, the fences that wait for them, and reads by position, in one replica. */
class PermitsTest {
    private static final Epoch OTHER = new Epoch(6);

    @TempDir Path dir;
    private ServedVolume served;

    @BeforeEach
    void serve() {
        served =
                new ServedVolume(
                        dir,
                        System::nanoTime,
                        head -> CompletableFuture.completedFuture(Optional.empty()));
        served.service.answerAsFollower(Replica.DIR, PG, true);
    }

    @AfterEach
    void close() {
        served.close();
    }

    @Test
    void noneIsGivenBelowTheLevelOrWithoutAQuorum() {
        assertThat(PermitCodec.decodePermit(await(ask(Opcode.GET_PERMIT, EPOCH)))).isEmpty();
        assertThat(permit(EPOCH)).isPresent();
        depose();
        assertThat(failure(ask(Opcode.GET_PERMIT, EPOCH))).isEqualTo(ErrorCode.NOT_LEADER);
    }

    @Test
    void onlyWhoHasNoOtherWriterBesideItGetsOne() {
        await(admit(2, List.of(EPOCH, OTHER), List.of()));
        assertThat(permit(EPOCH)).isEmpty();
        await(admit(3, List.of(EPOCH), List.of(OTHER)));
        assertThat(permit(OTHER)).isEmpty();
        assertThat(permit(EPOCH)).isPresent();
        // The holder stays alone, so nothing waits.
        assertThat(admit(4, List.of(), List.of(EPOCH, OTHER))).isCompleted();
        assertThat(permit(OTHER)).isPresent();
        assertThat(permit(new Epoch(7))).isEmpty();
    }

    @Test
    void theFloorRisesWithTheAdmissionAndNotWithWrites() {
        long floor = permit(EPOCH).orElseThrow().floor();
        assertThat(floor).isEqualTo(served.replica.machine.visibleIndex());
        await(write(1));
        assertThat(permit(EPOCH).orElseThrow().floor()).isEqualTo(floor);
        await(admit(2, List.of(EPOCH), List.of(OTHER)));
        assertThat(permit(EPOCH).orElseThrow().floor()).isEqualTo(floor + 2);
    }

    @Test
    void aFenceIsLoggedOnlyWhenThePermitIsReturned() {
        permit(EPOCH);
        long index = served.replica.machine.visibleIndex();
        CompletableFuture<Void> fence = admit(2, List.of(OTHER), List.of());
        assertThat(fence).isNotDone();
        assertThat(served.replica.machine.visibleIndex()).isEqualTo(index);
        assertThat(permit(EPOCH)).isEmpty();
        await(ask(Opcode.RETURN_PERMIT, EPOCH));
        await(fence);
    }

    @Test
    void aLateQuestionDoesNotUndoTheReturn() {
        permit(EPOCH);
        await(ask(Opcode.RETURN_PERMIT, EPOCH));
        assertThat(permit(EPOCH)).isEmpty();
        assertThat(admit(2, List.of(), List.of())).isCompleted();
    }

    @Test
    void aNewLeaderWaitsOnlyIfAnybodyMayHaveAPermit() {
        served.replica.machine.roleChanged(new RoleChange(1, true, Optional.empty()));
        CompletableFuture<Void> fence = admit(2, List.of(), List.of());
        assertThat(fence).isNotDone();
        await(ask(Opcode.RETURN_PERMIT, EPOCH));
        await(fence);
        assertThat(admit(3, List.of(OTHER), List.of())).isCompleted();
    }

    @Test
    void aReadByPositionNeedsNoQuorumButSeesAnEarlyAnswer() {
        await(write(1));
        served.log.hold();
        CompletableFuture<Long> written = write(2);
        Awaitility.await().until(served.log::holdsAny);
        assertThat(served.log.answerEarly()).isTrue();
        long index = await(written);
        assertThat(index).isEqualTo(served.replica.machine.visibleIndex() + 1);
        depose();

        CompletableFuture<Byte> read = read(EPOCH, at(index, false));
        assertThat(served.log.awaited).containsExactly(index);
        served.log.release();
        assertThat(await(read)).isEqualTo((byte) 2);
    }

    @Test
    void aDeposedLeaderGivesNoFinalRefusal() {
        long index = await(write(1));
        depose();
        assertThat(failure(read(OTHER, at(index, false)))).isEqualTo(ErrorCode.NOT_LEADER);
        assertThat(failure(read(EPOCH, at(index + 1, false)))).isEqualTo(ErrorCode.NOT_LEADER);
        ReadPosition ofAnother = new ReadPosition(Replica.GROUP, new UUID(1, 1), index, false);
        assertThat(failure(read(EPOCH, ofAnother))).isEqualTo(ErrorCode.NOT_LEADER);
    }

    @Test
    void aFollowerAnswersOnlyAtThatEntryOfThatRaftGroup() {
        long index = await(write(1));
        assertThat(await(read(EPOCH, at(index, true)))).isEqualTo((byte) 1);
        assertThat(failure(read(EPOCH, at(index + 1, true)))).isEqualTo(ErrorCode.NOT_LEADER);
        ReadPosition recovered = new ReadPosition(new UUID(1, 1), Replica.DIR, index, true);
        assertThat(failure(read(EPOCH, recovered))).isEqualTo(ErrorCode.NOT_LEADER);
    }

    @Test
    void aFollowerThatKnowsOfAnotherWriterRefuses() {
        await(admit(2, List.of(EPOCH, OTHER), List.of()));
        assertThat(failure(read(EPOCH, at(0, true)))).isEqualTo(ErrorCode.CONFLICT);
    }

    @Test
    void aFollowerInDoubtRefuses() {
        await(write(1));
        served.service.answerAsFollower(Replica.DIR, PG, false);
        assertThat(failure(read(EPOCH, at(0, true)))).isEqualTo(ErrorCode.NOT_READY);
        served.service.answerAsFollower(Replica.DIR, PG, true);
        served.replica.damage.mayDiffer(Replica.GROUP, "a test says so");
        assertThat(failure(read(EPOCH, at(0, true)))).isEqualTo(ErrorCode.NOT_READY);
    }

    /** It has yet to hear of that. */
    private void depose() {
        served.log.refuseReads(
                new RefusedException(RefusedException.Reason.NOT_LEADER, Optional.empty()));
    }

    private Optional<Permit> permit(Epoch epoch) {
        served.service.givePermits();
        return PermitCodec.decodePermit(await(ask(Opcode.GET_PERMIT, epoch)));
    }

    private CompletableFuture<ByteBuf> ask(Opcode opcode, Epoch epoch) {
        return send(opcode, PermitCodec.encode(new Permit.Reader(PG, VOLUME, Optional.of(epoch))));
    }

    private CompletableFuture<ByteBuf> send(Opcode opcode, ByteBuf body) {
        return served.service
                .handlers(VolumeTimes.NONE)
                .get(opcode)
                .handle(Caller.anyone(""), body);
    }

    private CompletableFuture<Void> admit(long version, List<Epoch> writers, List<Epoch> readers) {
        return served.service.order(new GroupOrder.Admit(PG, VOLUME, version, writers, readers));
    }

    /** Fills the first block with the write's number. Completes with the answer's index. */
    private CompletableFuture<Long> write(int number) {
        WriteRequest request =
                Commands.writeRequest(
                        Commands.identity(0, number), 0, Commands.filled(4096, number), false);
        return send(Opcode.WRITE, WriteRequestCodec.encode(request, ByteBufAllocator.DEFAULT))
                .thenApply(WriteReplyCodec::decode);
    }

    private static ReadPosition at(long index, boolean ofFollower) {
        return new ReadPosition(Replica.GROUP, Replica.DIR, index, ofFollower);
    }

    private CompletableFuture<Byte> read(Epoch epoch, ReadPosition position) {
        return served.service
                .read(
                        new ReadRequest(
                                PG, VOLUME, Optional.of(epoch), HEAD, 0, 1, Optional.of(position)))
                .thenApply(
                        reply -> {
                            byte first = reply.data().readByte();
                            reply.data().release();
                            return first;
                        });
    }
}
