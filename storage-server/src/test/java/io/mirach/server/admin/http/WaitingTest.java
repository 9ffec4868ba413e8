package io.mirach.server.admin.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.javalin.Javalin;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import io.mirach.model.trust.Permission;
import io.mirach.protocol.Shares;
import io.mirach.server.security.Logouts;
import io.mirach.tls.Authenticator;
import io.mirach.tls.Credentials;
import io.mirach.tls.Keyring;
import jakarta.servlet.DispatcherType;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How a request waits: at the leader, and at a node that has passed it on. */
@Tag("slow")
class WaitingTest {
    private static final InetAddress HOST = InetAddress.getLoopbackAddress();
    private static final Route ROUTE =
            new Route(
                    HandlerType.POST,
                    "/{name}",
                    Permission.PUBLIC,
                    new Route.Name("Tests", "await", "Wait", ""),
                    new Route.Input(
                            List.of(Parameter.WAIT), Map.of(), Optional.empty(), true, false),
                    new Route.Output.Raw("text/plain"));

    private final CompletableFuture<String> outcome = new CompletableFuture<>();
    private final Places atLeader = new Places();
    private final Places atFollower = new Places();
    private final Javalin leader = serve(atLeader, this::lead);
    private volatile String asked = "127.0.0.1:" + leader.port();
    private volatile String heard = asked;
    private final Javalin follower =
            serve(
                    atFollower,
                    new LeaderForwarding(
                                    "node-2",
                                    fresh -> Optional.of(asked),
                                    () -> Optional.of(heard),
                                    Credentials.NONE,
                                    ForkJoinPool.commonPool())
                            ::pass);

    private void lead(Context request) throws Exception {
        IdempotencyKey.of(request, "");
        request.result(request.pathParam("name") + Exchange.await(outcome, 60_000));
    }

    private static Javalin serve(Places places, Handler handler) {
        return Javalin.create(
                        config -> {
                            config.jetty.modifyServletContextHandler(
                                    servlets ->
                                            servlets.addFilter(
                                                    Exchange.filter(places),
                                                    "/*",
                                                    EnumSet.of(DispatcherType.REQUEST)));
                            config.routes.before(
                                    new ApiCallers(
                                                    Authenticator.open(),
                                                    new Logouts(Keyring.NONE, () -> 0, () -> 0),
                                                    "node",
                                                    places)
                                            ::identify);
                            config.routes.post(
                                    ROUTE.path(),
                                    request -> {
                                        Query.read(request, ROUTE);
                                        Exchange.current().admit(request, ROUTE);
                                        handler.handle(request);
                                    });
                            ErrorAnswers.install(
                                    config,
                                    List.of(ROUTE),
                                    new ApiCallers(
                                            Authenticator.open(),
                                            new Logouts(Keyring.NONE, () -> 0, () -> 0),
                                            "node",
                                            places));
                        })
                .start("127.0.0.1", 0);
    }

    @AfterEach
    void stop() {
        outcome.complete("");
        follower.stop();
        leader.stop();
    }

    private static Socket post(Javalin node, String target, String headers) throws IOException {
        Socket caller = new Socket(HOST, node.port());
        caller.setSoTimeout(30_000);
        caller.getOutputStream()
                .write(
                        ("POST " + target + " HTTP/1.0\r\n" + headers + "\r\n")
                                .getBytes(ISO_8859_1));
        return caller;
    }

    private static String answerTo(Socket caller) throws IOException {
        try (caller) {
            return new String(caller.getInputStream().readAllBytes(), ISO_8859_1);
        }
    }

    private static boolean isUnused(Shares shares) {
        Optional<Shares.Held> half =
                shares.tryTake(new Shares.Party("root", true), shares.capacity() / 2);
        half.ifPresent(Shares.Held::close);
        return half.isPresent();
    }

    @Test
    void aWaitEndsWithItsCallerAtBothNodes() throws IOException {
        Socket caller = post(follower, "/db?wait=60s", "");
        await().until(() -> !isUnused(atLeader.waits));
        caller.close();
        await().until(() -> isUnused(atFollower.waits) && isUnused(atLeader.waits));
    }

    @Test
    void aChangeThatWaitsGivesUpItsPlace() throws IOException {
        Socket caller = post(follower, "/db", "");
        await().until(
                        () ->
                                !isUnused(atLeader.waits)
                                        && isUnused(atLeader.changes)
                                        && isUnused(atFollower.changes));
        outcome.complete("x".repeat(1 << 20));
        assertThat(answerTo(caller).endsWith("\r\ndb" + outcome.join())).isTrue();
    }

    @Test
    void aCallerBeyondItsShareOfWaitsIsServedOtherwise() throws IOException {
        outcome.complete("");
        atLeader.waits.take(Shares.Party.at("127.0.0.1"), 256);
        assertThat(answerTo(post(follower, "/db?wait=1s", ""))).contains(" 429 ", "Retry-After: 1");
        assertThat(answerTo(post(follower, "/db", ""))).contains(" 200 ");
    }

    @Test
    void aLeaderThatHangsIsGivenUpOnceAnotherLeadsAndOneThatHandsOverIsNot() throws IOException {
        heard = "another:1";
        Socket handedOver = post(follower, "/db", "");
        await().until(() -> !isUnused(atLeader.waits));
        try (ServerSocket hung = new ServerSocket(0, 8, HOST)) {
            asked = "127.0.0.1:" + hung.getLocalPort();
            Socket halfAnswered = post(follower, "/db", "");
            try (Socket onward = hung.accept()) {
                onward.getOutputStream()
                        .write(
                                "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{"
                                        .getBytes(ISO_8859_1));
                assertThat(answerTo(post(follower, "/db", ""))).contains("UNKNOWN_OUTCOME");
                assertThat(answerTo(halfAnswered)).contains("UNKNOWN_OUTCOME");
            }
        }
        outcome.complete("");
        assertThat(answerTo(handedOver)).contains(" 200 ");
    }

    @Test
    void oddCharactersGetTheSameAnswerAtEveryNode() throws IOException {
        outcome.complete("");
        for (Javalin node : List.of(leader, follower)) {
            assertThat(answerTo(post(node, "/a%7Cb?after=a|b%", ""))).endsWith("\r\na|b");
            assertThat(answerTo(post(node, "/db", "Idempotency-Key: kä\r\n"))).contains(" 400 ");
        }
    }
}
