package io.mirach.server.move;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.data.ReadRequest;
import io.mirach.protocol.data.ReadRequestCodec;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.netty.buffer.ByteBufAllocator;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class MissedMovesTest {
    private static final PlacementGroupId PG = new PlacementGroupId(1);

    private MetaState state =
            MetaFixtures.after(MetaFixtures.form(), new GroupCommand.ActivateGroup(PG));
    private CompletableFuture<Boolean> liesOutside = CompletableFuture.completedFuture(true);

    private void recover() {
        PlacementGroup group = state.image().orElseThrow().placementGroups().get(PG);
        state =
                MetaTransition.apply(
                                state,
                                new GroupCommand.RecoverGroup(
                                        PG,
                                        group.raftGroupId(),
                                        group.replicaSet().version(),
                                        group.replicaSet().replicas().get(0),
                                        new UUID(9, 9),
                                        1,
                                        1,
                                        1))
                        .next();
    }

    private ErrorCode answerInPlaceOf(ErrorCode ofGroup) {
        ReadRequest read =
                new ReadRequest(
                        PG,
                        new VolumeId(1),
                        Optional.of(new Epoch(1)),
                        new LayerId(1),
                        0,
                        1,
                        Optional.empty());
        return new MissedMoves(() -> state.image().orElseThrow(), (volume, group) -> liesOutside)
                .redirecting(
                        Opcode.READ,
                        (caller, body) -> {
                            body.release();
                            return CompletableFuture.failedFuture(
                                    new MirachException(ofGroup, "refused"));
                        })
                .handle(
                        Caller.anyone("gateway"),
                        ReadRequestCodec.encode(read, ByteBufAllocator.DEFAULT))
                .handle((reply, failure) -> FutureFailure.named(failure).code())
                .join();
    }

    @Test
    void aRecoveredGroupRedirectsTheClientsOfAVolumeThatHasLeftIt() {
        recover();

        assertThat(answerInPlaceOf(ErrorCode.FENCED)).isEqualTo(ErrorCode.WRONG_PG);
        assertThat(answerInPlaceOf(ErrorCode.NO_SUCH_VOLUME)).isEqualTo(ErrorCode.WRONG_PG);
        assertThat(answerInPlaceOf(ErrorCode.NOT_LEADER)).isEqualTo(ErrorCode.NOT_LEADER);
    }

    @Test
    void itFencesTheClientsOfItsOwnVolumes() {
        recover();
        liesOutside = CompletableFuture.completedFuture(false);

        assertThat(answerInPlaceOf(ErrorCode.FENCED)).isEqualTo(ErrorCode.FENCED);
    }

    @Test
    void withoutAMapOnlyARecoveredGroupHasItsClientsTryAgain() {
        liesOutside =
                CompletableFuture.failedFuture(
                        new MirachException(ErrorCode.UNREACHABLE, "no member answers"));
        assertThat(answerInPlaceOf(ErrorCode.FENCED)).isEqualTo(ErrorCode.FENCED);

        recover();
        assertThat(answerInPlaceOf(ErrorCode.FENCED)).isEqualTo(ErrorCode.WRONG_PG);
    }
}
