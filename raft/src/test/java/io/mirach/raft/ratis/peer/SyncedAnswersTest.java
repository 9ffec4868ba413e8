package io.mirach.raft.ratis.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.DefaultEventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With Ratis's log on disk, of which each sync can be held up. */
@Tag("slow")
class SyncedAnswersTest {
    private static final Duration A_WHILE = Duration.ofMillis(300);

    private final RaftGroupMemberId member =
            RaftGroupMemberId.valueOf(RaftPeerId.valueOf("self"), RaftGroupId.randomId());
    private final AtomicInteger looks = new AtomicInteger();
    private final DefaultEventLoop loop =
            new DefaultEventLoop() {
                @Override
                public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
                    looks.incrementAndGet();
                    return super.schedule(task, delay, unit);
                }
            };
    private final SyncedAnswers answers = new SyncedAnswers(loop);
    private volatile CompletableFuture<Void> sync = CompletableFuture.completedFuture(null);
    private volatile CompletableFuture<Void> cut = CompletableFuture.completedFuture(null);
    private volatile long term = 1;
    private volatile boolean connected = true;
    private SegmentedRaftLog log;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        RaftStorage storage =
                RaftStorage.newBuilder()
                        .setDirectory(directory.resolve("group").toFile())
                        .setOption(RaftStorage.StartupOption.FORMAT)
                        .setStorageFreeSpaceMin(SizeInBytes.valueOf(1))
                        .build();
        storage.initialize();
        log =
                SegmentedRaftLog.newBuilder()
                        .setMemberId(member)
                        .setStorage(storage)
                        .setStateMachine(new HeldUp())
                        .setProperties(new RaftProperties())
                        .build();
        log.open(-1, null);
    }

    @AfterEach
    void close() throws IOException {
        cut.complete(null);
        sync.complete(null);
        log.close();
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    /** The log waits for it before it syncs, and before it cuts. */
    private final class HeldUp extends BaseStateMachine {
        @Override
        public CompletableFuture<Void> flush(long index) {
            return sync;
        }

        @Override
        public CompletableFuture<Void> truncate(long index) {
            return cut;
        }
    }

    private RaftServer.Division replica() {
        DivisionInfo info = answering(DivisionInfo.class, Map.of("getCurrentTerm", () -> term));
        return answering(
                RaftServer.Division.class,
                Map.of(
                        "getMemberId",
                        () -> member,
                        "getRaftLog",
                        () -> log,
                        "getInfo",
                        () -> info));
    }

    private static <T> T answering(Class<T> type, Map<String, Supplier<Object>> answers) {
        return type.cast(
                Proxy.newProxyInstance(
                        type.getClassLoader(),
                        new Class<?>[] {type},
                        (proxy, method, arguments) -> answers.get(method.getName()).get()));
    }

    /** Appends as Ratis does, which answers on another thread, and gives the leader's answer. */
    private CompletableFuture<AppendEntriesReplyProto> append(long first, long last) {
        AppendEntriesRequestProto.Builder request = AppendEntriesRequestProto.newBuilder();
        for (long index = first; index <= last; index++) {
            request.addEntries(
                    LogEntryProto.newBuilder()
                            .setTerm(term)
                            .setIndex(index)
                            .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()));
        }
        AppendEntriesReplyProto reply =
                AppendEntriesReplyProto.newBuilder()
                        .setTerm(term)
                        .setResult(AppendResult.SUCCESS)
                        .setMatchIndex(last)
                        .build();
        try {
            return answers.append(
                    replica(),
                    () ->
                            CompletableFuture.allOf(
                                            log.append(request.getEntriesList())
                                                    .toArray(CompletableFuture[]::new))
                                    .thenApplyAsync(written -> reply, loop),
                    () -> connected);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void awaitSuccess(CompletableFuture<AppendEntriesReplyProto> answer) {
        await().until(answer::isDone);
        assertThat(answer.join().getResult()).isEqualTo(AppendResult.SUCCESS);
    }

    private static void assertStaysOpen(CompletableFuture<AppendEntriesReplyProto> answer) {
        await().during(A_WHILE).until(() -> !answer.isDone());
    }

    @Test
    void newEntriesAreConfirmedWithTheirSyncHoweverManyAreUnderWay() {
        sync = new CompletableFuture<>();
        CompletableFuture<AppendEntriesReplyProto> first = append(0, 3);
        CompletableFuture<AppendEntriesReplyProto> second = append(4, 5);
        CompletableFuture<AppendEntriesReplyProto> third = append(6, 6);
        sync.complete(null);
        awaitSuccess(first);
        awaitSuccess(second);
        awaitSuccess(third);
        assertThat(looks).hasValue(0);
    }

    @Test
    void whatIsSentAgainIsConfirmedWhenTheFirstTryIsSynced() {
        sync = new CompletableFuture<>();
        CompletableFuture<AppendEntriesReplyProto> first = append(0, 3);
        CompletableFuture<AppendEntriesReplyProto> again = append(0, 3);
        assertStaysOpen(again);
        assertThat(first).isNotDone();
        sync.complete(null);
        awaitSuccess(again);
        awaitSuccess(first);
    }

    @Test
    void whatReplacesEntriesIsConfirmedWhenItIsSynced() {
        awaitSuccess(append(0, 9));
        term = 2;
        cut = new CompletableFuture<>();
        sync = new CompletableFuture<>();
        CompletableFuture<AppendEntriesReplyProto> replacing = append(5, 7);
        CompletableFuture<AppendEntriesReplyProto> again = append(5, 7);
        CompletableFuture<AppendEntriesReplyProto> next = append(8, 8);
        assertStaysOpen(again);
        cut.complete(null);
        assertStaysOpen(replacing);
        assertThat(again).isNotDone();
        sync.complete(null);
        awaitSuccess(replacing);
        awaitSuccess(again);
        awaitSuccess(next);
    }

    @Test
    void nothingIsConfirmedToAFormerLeaderThatWasNotSyncedWhileItLed() {
        CompletableFuture<AppendEntriesReplyProto> again = sendAgainWhileTheDiskHangs();
        term = 2;
        await().until(again::isCompletedExceptionally);
    }

    @Test
    void nobodyWaitsBehindAConnectionThatIsGone() {
        CompletableFuture<AppendEntriesReplyProto> again = sendAgainWhileTheDiskHangs();
        connected = false;
        await().until(again::isCompletedExceptionally);
    }

    private CompletableFuture<AppendEntriesReplyProto> sendAgainWhileTheDiskHangs() {
        sync = new CompletableFuture<>();
        append(0, 3);
        return append(0, 3);
    }
}
