package io.mirach.raft.ratis.peer;

import io.netty.channel.EventLoop;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.server.RaftServer;

/**
 * Confirms entries to a leader only once they are synced here, since it counts them as replicated.
 * Ratis 3.3.0 immediately confirms what a leader sends again after its connection broke, though the
 * disk may still be at the first try. Thread-safe.
 */
final class SyncedAnswers {
    // Rare, and the disk takes as long.
    private static final long LOOK_MILLIS = 1;

    private final EventLoop loop;

    SyncedAnswers(EventLoop loop) {
        this.loop = loop;
    }

    /**
     * @param append has Ratis append entries
     * @param awaited whether anybody still waits for the answer
     * @return Ratis's answer when it is true; fails if that term is over before, or nobody waits
     */
    CompletableFuture<AppendEntriesReplyProto> append(
            RaftServer.Division replica,
            VoteGuard.Call<CompletableFuture<AppendEntriesReplyProto>> append,
            BooleanSupplier awaited)
            throws IOException {
        CompletableFuture<AppendEntriesReplyProto> answer = append.run();
        return answer.thenCompose(
                reply -> {
                    if (isTrue(reply, replica)) {
                        return answer;
                    }
                    CompletableFuture<AppendEntriesReplyProto> later = new CompletableFuture<>();
                    look(reply, replica, awaited, later);
                    return later;
                });
    }

    private static boolean isTrue(AppendEntriesReplyProto reply, RaftServer.Division replica) {
        return reply.getResult() != AppendResult.SUCCESS
                || reply.getMatchIndex() <= replica.getRaftLog().getFlushIndex();
    }

    private void look(
            AppendEntriesReplyProto reply,
            RaftServer.Division replica,
            BooleanSupplier awaited,
            CompletableFuture<AppendEntriesReplyProto> later) {
        if (replica.getInfo().getCurrentTerm() != reply.getTerm() || !awaited.getAsBoolean()) {
            // Another leader may have put something else in their place.
            later.completeExceptionally(new IOException("not synced while its leader led"));
        } else if (isTrue(reply, replica)) {
            later.complete(reply);
        } else {
            loop.schedule(
                    () -> look(reply, replica, awaited, later), LOOK_MILLIS, TimeUnit.MILLISECONDS);
        }
    }
}
