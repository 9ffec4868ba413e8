package io.mirach.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** With a name server that answers when it likes. */
class NodeNamesTest {
    private static final String NODE = "node-1";
    private static final String OTHER = "node-2";
    private static final HttpEndpoint API = new HttpEndpoint(NODE, 7);

    private final Map<String, CompletableFuture<String>> answers = new ConcurrentHashMap<>();
    private final NodeNames names = new NodeNames(this::ask, Duration.ofMillis(200));

    private InetAddress ask(String host) throws UnknownHostException {
        String address = answers.get(host).join();
        if (address.isEmpty()) {
            throw new UnknownHostException(host);
        }
        return InetAddress.getByName(address);
    }

    @AfterEach
    void close() {
        answers.values().forEach(answer -> answer.complete(""));
    }

    private String find(String host) throws Exception {
        return names.find(host).get(10, TimeUnit.SECONDS).getHostAddress();
    }

    @Test
    void oneSlowAnswerHoldsUpNoOtherNode() throws Exception {
        answers.put(NODE, new CompletableFuture<>());
        answers.put(OTHER, CompletableFuture.completedFuture("127.0.0.2"));
        CompletableFuture<InetAddress> slow = names.find(NODE);
        assertThat(find(OTHER)).isEqualTo("127.0.0.2");
        assertThat(slow).isNotDone();
        answers.get(NODE).complete("127.0.0.1");
        assertThat(slow).succeedsWithin(10, TimeUnit.SECONDS);
    }

    @Test
    void lastAddressIsUsedUntilThereIsANewerOne() throws Exception {
        answers.put(NODE, CompletableFuture.completedFuture("127.0.0.1"));
        assertThat(find(NODE)).isEqualTo("127.0.0.1");
        CompletableFuture<String> later = new CompletableFuture<>();
        answers.put(NODE, later);
        assertThat(find(NODE)).isEqualTo("127.0.0.1");
        later.complete("127.0.0.2");
        await().until(() -> find(NODE).equals("127.0.0.2"));
        answers.put(NODE, CompletableFuture.completedFuture(""));
        for (int i = 0; i < 10; i++) {
            assertThat(find(NODE)).isEqualTo("127.0.0.2");
        }
    }

    @Test
    void firstConnectionNeedsNoNameServerAfterALookAhead() throws Exception {
        CompletableFuture<String> early = new CompletableFuture<>();
        answers.put(NODE, early);
        names.lookUpAhead(NODE);
        await().until(() -> early.getNumberOfDependents() > 0);
        answers.put(NODE, new CompletableFuture<>());
        early.complete("127.0.0.1");
        assertThat(find(NODE)).isEqualTo("127.0.0.1");
    }

    @Test
    void unknownNameIsAFailure() {
        answers.put(NODE, CompletableFuture.completedFuture(""));
        assertThat(names.find(NODE))
                .failsWithin(10, TimeUnit.SECONDS)
                .withThrowableOfType(Exception.class)
                .withCauseInstanceOf(UnknownHostException.class);
        assertThat(names.reachable(API)).isEqualTo(API);
    }

    @Test
    void httpUsesTheLastAddressOnlyWhileTheNameFailsOrIsSlow() throws Exception {
        answers.put(NODE, CompletableFuture.completedFuture("127.0.0.1"));
        find(NODE);
        CompletableFuture<String> silent = new CompletableFuture<>();
        answers.put(NODE, silent);
        assertThat(names.reachable(API)).hasToString("127.0.0.1:7");
        silent.complete("");
        assertThat(names.reachable(API)).hasToString("127.0.0.1:7");
        answers.put(NODE, CompletableFuture.completedFuture("127.0.0.1"));
        await().until(() -> names.reachable(API).equals(API));
    }

    @Test
    void aRefreshFollowsANodeThatNobodyCalls() throws Exception {
        answers.put(NODE, CompletableFuture.completedFuture("127.0.0.1"));
        find(NODE);
        CompletableFuture<String> moved = new CompletableFuture<>();
        answers.put(NODE, moved);
        names.refresh();
        await().until(() -> moved.getNumberOfDependents() > 0);
        answers.put(NODE, CompletableFuture.completedFuture(""));
        moved.complete("127.0.0.2");
        await().until(() -> names.reachable(API).host().equals("127.0.0.2"));
    }
}
