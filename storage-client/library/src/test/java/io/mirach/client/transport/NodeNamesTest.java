package io.mirach.client.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** With a name server that answers when it likes. */
class NodeNamesTest {
    private static final NodeAddress NODE = new NodeAddress("node-1", 7);
    private static final NodeAddress OTHER = new NodeAddress("node-2", 7);

    private final Map<NodeAddress, CompletableFuture<String>> answers = new ConcurrentHashMap<>();
    private final NodeNames names = new NodeNames(this::ask);

    private InetSocketAddress ask(NodeAddress node) throws UnknownHostException {
        String address = answers.get(node).join();
        if (address.isEmpty()) {
            throw new UnknownHostException(node.host());
        }
        return new NodeAddress(address, node.port()).resolve();
    }

    @AfterEach
    void close() {
        answers.values().forEach(answer -> answer.complete(""));
        names.close();
    }

    private String find(NodeAddress node) throws Exception {
        return names.find(node).get(10, TimeUnit.SECONDS).getAddress().getHostAddress();
    }

    @Test
    void oneSlowAnswerHoldsUpNoOtherNode() throws Exception {
        answers.put(NODE, new CompletableFuture<>());
        answers.put(OTHER, CompletableFuture.completedFuture("127.0.0.2"));
        CompletableFuture<InetSocketAddress> slow = names.find(NODE);
        assertThat(find(OTHER)).isEqualTo("127.0.0.2");
        assertThat(find(new NodeAddress("127.0.0.3", 7))).isEqualTo("127.0.0.3");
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
    }
}
