package io.mirach.raft.ratis.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.netty.channel.DefaultEventLoop;
import io.netty.util.concurrent.Future;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** With a name server that answers when it likes. */
class PeerNamesTest {
    private final DefaultEventLoop loop = new DefaultEventLoop();
    private final AtomicInteger asked = new AtomicInteger();
    private volatile CompletableFuture<String> answer = new CompletableFuture<>();
    private final PeerNames names = new PeerNames(this::find);

    private InetAddress find(String name) throws UnknownHostException {
        asked.incrementAndGet();
        String address = answer.join();
        if (address.isEmpty()) {
            throw new UnknownHostException(name);
        }
        return InetAddress.getByName(address);
    }

    @AfterEach
    void close() {
        answer.complete("");
        names.close();
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private Future<InetSocketAddress> resolve(String host) {
        return names.getResolver(loop).resolve(new HostPort(host, 7).unresolved());
    }

    private static String address(Future<InetSocketAddress> resolved) throws Exception {
        InetSocketAddress address = resolved.get(10, TimeUnit.SECONDS);
        assertThat(address.getPort()).isEqualTo(7);
        return address.getAddress().getHostAddress();
    }

    private void answersNow(String address) {
        CompletableFuture<String> before = answer;
        answer = CompletableFuture.completedFuture(address);
        before.complete(address);
    }

    @Test
    void slowNameServerHoldsUpNobodyElse() throws Exception {
        Future<InetSocketAddress> first = loop.submit(() -> resolve("node-1")).get();
        Future<InetSocketAddress> second = resolve("node-1");
        assertThat(loop.submit(() -> "heartbeat").get(5, TimeUnit.SECONDS)).isEqualTo("heartbeat");
        assertThat(address(resolve("127.0.0.9"))).isEqualTo("127.0.0.9");
        assertThat(first.isDone()).isFalse();
        answersNow("127.0.0.1");
        assertThat(address(first)).isEqualTo("127.0.0.1");
        assertThat(address(second)).isEqualTo("127.0.0.1");
        assertThat(asked).hasValue(1);
    }

    @Test
    void lastAddressIsUsedWhileTheNameServerIsAwayOrSaysNo() throws Exception {
        answersNow("127.0.0.1");
        assertThat(address(resolve("node-1"))).isEqualTo("127.0.0.1");
        answer = new CompletableFuture<>();
        assertThat(address(resolve("node-1"))).isEqualTo("127.0.0.1");
        answersNow("");
        await().untilAsserted(
                        () -> {
                            int before = asked.get();
                            assertThat(address(resolve("node-1"))).isEqualTo("127.0.0.1");
                            assertThat(asked).hasValueGreaterThan(before);
                        });
    }

    @Test
    void firstConnectionNeedsNoNameServerAfterALookAhead() throws Exception {
        CompletableFuture<String> early = answer;
        names.lookUpAhead("node-1");
        await().until(() -> early.getNumberOfDependents() > 0);
        answer = new CompletableFuture<>();
        early.complete("127.0.0.1");
        assertThat(address(resolve("node-1"))).isEqualTo("127.0.0.1");
    }

    @Test
    void peerThatMovedIsFoundSoon() throws Exception {
        answersNow("127.0.0.1");
        assertThat(address(resolve("node-1"))).isEqualTo("127.0.0.1");
        answersNow("127.0.0.2");
        await().until(() -> address(resolve("node-1")).equals("127.0.0.2"));
    }

    @Test
    void unknownNameIsAFailure() {
        answersNow("");
        assertThatThrownBy(() -> address(resolve("node-1")))
                .isInstanceOf(ExecutionException.class)
                .hasCauseInstanceOf(UnknownHostException.class);
    }
}
