package io.mirach.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.store.space.Room;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class HeartbeatSenderTest {
    private final List<Opcode> sent = new ArrayList<>();
    private final Map<Opcode, ErrorCode> refusals = new HashMap<>();
    private final HeartbeatSender sender = new HeartbeatSender(this::answer);

    private CompletableFuture<ByteBuf> answer(Opcode opcode, Object message, Duration deadline) {
        sent.add(opcode);
        if (refusals.containsKey(opcode)) {
            return CompletableFuture.failedFuture(
                    new MirachException(refusals.get(opcode), "refused"));
        }
        return CompletableFuture.completedFuture(
                JsonBody.encode(
                        new HeartbeatReply(
                                "node-2", "", 1, Map.of(), OptionalInt.empty(), Optional.of(7L)),
                        ByteBufAllocator.DEFAULT));
    }

    /** What goes to the leader for it. */
    private List<Opcode> beat(int nodes, long usedBytes, Room room) {
        sent.clear();
        sender.send(
                new NodeHeartbeat(
                        MetaFixtures.node(1),
                        List.of(
                                new NodeHeartbeat.DirUsage(
                                        MetaFixtures.dir(1),
                                        "/disk",
                                        1000,
                                        usedBytes,
                                        OptionalLong.empty(),
                                        1000 - usedBytes,
                                        room,
                                        0)),
                        List.of(),
                        List.of(),
                        Optional.empty(),
                        Optional.of(new NodeHeartbeat.Reports(7, true))),
                nodes,
                Duration.ofSeconds(1));
        return sent;
    }

    @Test
    void aSmallClusterIsToldAllEachTime() {
        beat(3, 1, Room.AMPLE);
        assertThat(beat(3, 1, Room.AMPLE)).containsExactly(Opcode.HEARTBEAT);
    }

    @Test
    void figuresWaitForTenRepeatsAndLowSpaceDoesNot() {
        beat(300, 0, Room.AMPLE);
        for (int i = 1; i <= 10; i++) {
            assertThat(beat(300, i, Room.AMPLE)).containsExactly(Opcode.REPEAT_HEARTBEAT);
        }
        assertThat(beat(300, 11, Room.AMPLE)).containsExactly(Opcode.HEARTBEAT);
        assertThat(beat(300, 11, Room.LOW)).containsExactly(Opcode.HEARTBEAT);
    }

    @Test
    void aNewOrOlderLeaderIsToldAtOnce() {
        for (ErrorCode refusal : List.of(ErrorCode.CONFLICT, ErrorCode.UNSUPPORTED_VERSION)) {
            beat(300, 0, Room.AMPLE);
            refusals.put(Opcode.REPEAT_HEARTBEAT, refusal);
            assertThat(beat(300, 0, Room.AMPLE))
                    .containsExactly(Opcode.REPEAT_HEARTBEAT, Opcode.HEARTBEAT);
        }
    }

    @Test
    void nothingIsRepeatedAfterAHeartbeatThatMayHaveArrived() {
        beat(300, 0, Room.AMPLE);
        refusals.put(Opcode.HEARTBEAT, ErrorCode.TIMEOUT);
        beat(300, 0, Room.LOW);
        assertThat(beat(300, 0, Room.AMPLE)).containsExactly(Opcode.HEARTBEAT);
    }
}
