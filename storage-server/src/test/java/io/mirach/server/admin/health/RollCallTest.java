package io.mirach.server.admin.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.ClusterView;
import io.mirach.admin.NodeSummary;
import io.mirach.model.NodeDuty;
import io.mirach.model.trust.Caller;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RollCallTest {
    private static final List<String> NAMES = List.of("a", "b", "c", "d");
    private static final ClusterView TOLD =
            new ClusterView(
                    Optional.empty(),
                    true,
                    Optional.of("a"),
                    7,
                    NAMES.subList(0, 3),
                    NAMES.stream().map(RollCallTest::up).toList(),
                    Optional.empty());

    private final List<String> pinged = new ArrayList<>();
    private Set<String> running = Set.of("d");
    private OptionalLong silentMs = OptionalLong.of(20_000);
    private long nowMs;
    private final RollCall rollCall =
            new RollCall(
                    "a",
                    () -> silentMs,
                    (address, opcode, body, timeout) -> ping(address),
                    () -> nowMs);

    private static NodeSummary up(String name) {
        return new NodeSummary(
                name,
                name,
                name,
                "",
                "",
                Map.of(),
                NodeSummary.State.UP,
                500,
                1,
                NodeDuty.State.IN_SERVICE,
                0,
                1);
    }

    private CompletableFuture<ByteBuf> ping(String address) {
        pinged.add(address);
        return running.contains(address)
                ? CompletableFuture.completedFuture(Unpooled.EMPTY_BUFFER)
                : CompletableFuture.failedFuture(new IOException("refused"));
    }

    private ClusterView look() {
        return rollCall.correct(TOLD, Caller.local("root", "a"));
    }

    @Test
    void onlyMembersCountForTheQuorumAndAgesGrow() {
        rollCall.heardByLeader(Map.of("b", 500L));
        rollCall.heardByLeader(Map.of("c", 500L));
        nowMs += 20_000;
        ClusterView view = look();
        assertThat(view.metaLeader()).isEmpty();
        assertThat(view.nodes())
                .map(node -> node.state() + " " + node.lastSeenMs())
                .containsExactly("UP 0", "DOWN 20500", "DOWN 20500", "UP 0");
        assertThat(view.outage().orElseThrow().detail())
                .contains("1 of its 3", "Answering: a, d", "Not answering: b, c");
    }

    @Test
    void callersShareARoundAndTheNextOneSeesANodeReturn() {
        look();
        look();
        assertThat(pinged).containsExactly("b", "c", "d");
        running = Set.of("b");
        nowMs += 1000;
        assertThat(look().outage().orElseThrow().detail()).contains("although a quorum");
        assertThat(look().outage().orElseThrow().remedy()).contains("bring back c", "restored");
        assertThat(look().nodes().get(3).lastSeenMs()).isEqualTo(1000);
    }

    @Test
    void nobodyIsPingedWhileALeaderAnswers() {
        silentMs = OptionalLong.empty();
        assertThat(look()).isEqualTo(TOLD);
        assertThat(pinged).isEmpty();
    }
}
