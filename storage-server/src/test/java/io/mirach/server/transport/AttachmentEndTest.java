package io.mirach.server.transport;

import static io.mirach.server.transport.ClientDataPathTest.assertFails;
import static io.mirach.server.transport.ClientDataPathTest.random;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.model.Attachment;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Opcode;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How an attachment ends: fenced, revoked, given back, or with its client. */
@Tag("slow")
class AttachmentEndTest extends ClientOnFakeCluster {
    @Test
    void fencedAttachmentFailsEverythingAtOnceAndForEver() throws Exception {
        join(writeBlocks(3));
        cluster.fault =
                (node, opcode, body, real) -> {
                    if (opcode == Opcode.READ) {
                        body.release();
                        return new CompletableFuture<>();
                    }
                    return real.handle(Caller.anyone(""), body);
                };
        CompletableFuture<ByteBuf> stuck = volume.read(0, 4096);
        cluster.admit(Attachment.Mode.READ_WRITE, "other");
        assertThat(volume.closed()).isNotDone();
        assertFails(volume.write(0, random(new Random(9), 4096)), ErrorCode.FENCED);
        // At once, though nobody has said why yet.
        assertThat(volume.closed()).isCompletedExceptionally();
        assertThat(volume.explanation()).isNotDone();
        cluster.revoke();
        assertThat(volume.explanation().get(10, TimeUnit.SECONDS))
                .hasMessageContaining("detached by an operator, or expired");
        // Also what was on its way elsewhere, and would have waited for long.
        assertFails(stuck, ErrorCode.FENCED);
        assertThat(volume.read(0, 1)).isCompletedExceptionally();
        assertThat(volume.flush()).isCompletedExceptionally();
        assertThat(volume.discard(0, 4096)).isCompletedExceptionally();
        ByteBuf data = random(new Random(1), 10);
        assertFails(volume.write(0, data), ErrorCode.FENCED);
        assertThat(data.refCnt()).isZero();
        volume.detach().get(10, TimeUnit.SECONDS);
    }

    @Test
    void idleAttachmentLearnsFromTheMapThatItIsOver() {
        cluster.grant(Attachment.Mode.READ_WRITE, "other");
        assertFails(volume.closed(), ErrorCode.FENCED);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aMemberThatLagsHidesNoNews(int lagging) {
        cluster.fault =
                (node, opcode, body, real) -> {
                    if (opcode == Opcode.GET_MAP && node == lagging) {
                        body.release();
                        return new CompletableFuture<>();
                    }
                    return real.handle(Caller.anyone(""), body);
                };
        // The first is told to the polls that wait already.
        for (int change = 0; change < 3; change++) {
            cluster.grant(Attachment.Mode.READ_WRITE, "other");
            await().atMost(Duration.ofSeconds(10))
                    .until(() -> client.image().version() == cluster.image().version());
        }
    }

    @Test
    void attachmentThatAnOperatorEndedIsOver() {
        await().until(() -> client.image().attachments().count() == 1);
        cluster.revoke();
        assertFails(volume.closed(), ErrorCode.FENCED);
    }

    @Test
    void detachWaitsForWhatIsOnItsWay() throws Exception {
        List<Runnable> held = new CopyOnWriteArrayList<>();
        List<Opcode> seen = new CopyOnWriteArrayList<>();
        cluster.fault =
                (node, opcode, body, real) -> {
                    if (opcode != Opcode.GET_MAP) {
                        seen.add(opcode);
                    }
                    if (opcode != Opcode.WRITE) {
                        return real.handle(Caller.anyone(""), body);
                    }
                    CompletableFuture<ByteBuf> reply = new CompletableFuture<>();
                    held.add(
                            () ->
                                    real.handle(Caller.anyone(""), body)
                                            .whenComplete((ok, e) -> reply.complete(ok)));
                    return reply;
                };
        CompletableFuture<Void> write = volume.write(0, random(new Random(1), 4096));
        await().until(() -> held.size() == 1);
        CompletableFuture<Void> detach = volume.detach();
        assertFails(volume.read(0, 1), ErrorCode.NOT_ATTACHED);
        assertThat(seen).doesNotContain(Opcode.DETACH);
        held.get(0).run();
        detach.get(10, TimeUnit.SECONDS);
        assertThat(write).isCompleted();
        assertThat(volume.closed()).isCompleted();
        assertThat(seen).contains(Opcode.DETACH);
        volume.detach().get(10, TimeUnit.SECONDS);
    }

    @Test
    void clientThatIsClosedFailsWhatIsOnItsWay() {
        cluster.fault =
                (node, opcode, body, real) -> {
                    body.release();
                    return new CompletableFuture<>();
                };
        ByteBuf data = random(new Random(1), 4096);
        CompletableFuture<Void> write = volume.write(0, data);
        client.close();
        assertFails(write, ErrorCode.SHUTTING_DOWN);
        assertFails(volume.closed(), ErrorCode.SHUTTING_DOWN);
        await().until(() -> data.refCnt() == 0);
        assertFails(
                client.attach(FakeCluster.VOLUME, Attachment.Mode.READ_WRITE),
                ErrorCode.SHUTTING_DOWN);
    }
}
