package io.mirach.server.maintenance;

import static io.mirach.server.Fakes.fake;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.protocol.JsonBody;
import io.mirach.raft.CopyControl;
import io.mirach.raft.LogPosition;
import io.mirach.raft.RaftHost;
import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.ReplicatedLog;
import io.mirach.server.maintenance.BackfillMessages.AskNeed;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** One fake is the data dir of both the leader and the replica. */
class BackfillJobTest {
    private static final UUID DIR = new UUID(1, 1);
    private static final UUID GROUP = new UUID(2, 1);

    private volatile boolean brakes;
    private final Backfills.Dir dir = played(Backfills.Dir.class);
    private final BackfillSource source = new BackfillSource(dir, ByteBufAllocator.DEFAULT);
    private final Backfills.Node node =
            new Backfills.Node(
                    (address, opcode, body, timeout) -> askLeader(body),
                    any -> Optional.of("leader"),
                    new CopyPace.Limit(0, () -> 1),
                    ByteBufAllocator.DEFAULT);
    private final BackfillJob job = new BackfillJob(dir, GROUP, node, any -> false);

    private <T> T played(Class<T> type) {
        return fake(type, (method, arguments) -> answer(method));
    }

    private Object answer(String method) {
        return switch (method) {
            case "dataDir" -> DIR;
            case "diskTime" -> Duration.ZERO;
            case "host" -> played(RaftHost.class);
            case "log" -> Optional.of(played(ReplicatedLog.class));
            case "copyControl" -> Optional.of(played(CopyControl.class));
            case "leads", "isMixed" -> true;
            case "leader" -> Optional.of(DIR);
            case "status" -> ReplicaStatus.lost(GROUP);
            case "slowWrites" -> brakes;
            default -> throw new UnsupportedOperationException(method);
        };
    }

    private CompletableFuture<ByteBuf> askLeader(ByteBuf body) {
        return CompletableFuture.completedFuture(
                source.need(JsonBody.decode(body, AskNeed.class)).join());
    }

    @AfterEach
    void stop() {
        source.stop();
    }

    private void beginRound() {
        job.opened(SourceLink.to(job, node).orElseThrow(), 1L << 30, false);
    }

    private Optional<String> problem() {
        job.told(new LogPosition(1, 100));
        return job.progress().orElseThrow().problem();
    }

    @Test
    void aCopyIsTooSlowWhileItAsksInVainForSlowerWrites() {
        beginRound();
        assertThat(problem()).as("before it asks").isEmpty();

        // The rounds get no shorter: first it copies faster, then it asks.
        for (int round = 0; round < 2; round++) {
            job.roundEnded();
            beginRound();
        }
        assertThat(problem()).contains("its group writes faster than it is copied");

        brakes = true;
        assertThat(problem()).isEmpty();
    }
}
