package io.mirach.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class HandshakesTest {
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final List<Socket> accepted = new ArrayList<>();
    private ServerSocket silent;

    @BeforeEach
    void listen() throws IOException {
        silent = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
    }

    @AfterEach
    void close() throws IOException {
        for (Socket socket : accepted) {
            socket.close();
        }
        silent.close();
    }

    private HttpRequest request(String scheme) {
        return HttpRequest.newBuilder(URI.create(scheme + "://127.0.0.1:" + silent.getLocalPort()))
                .build();
    }

    /** Returns the last turn, once the server has the first byte of each request. */
    private Handshakes.Turn send(Handshakes handshakes, String scheme, int count) throws Exception {
        Handshakes.Turn turn = null;
        for (int i = 0; i < count; i++) {
            turn = handshakes.await(request(scheme));
            http.sendAsync(turn.request(), HttpResponse.BodyHandlers.discarding());
            accepted.add(silent.accept());
            assertThat(accepted.get(i).getInputStream().read()).isPositive();
        }
        return turn;
    }

    @Test
    void aRequestWaitsWhileOthersShakeHands() throws Exception {
        Handshakes handshakes = new Handshakes(Duration.ofDays(1));
        Handshakes.Turn last = send(handshakes, "https", Handshakes.AT_ONCE);
        FutureTask<Handshakes.Turn> next =
                new FutureTask<>(() -> handshakes.await(request("https")));
        new Thread(next).start();

        assertThatThrownBy(() -> next.get(200, TimeUnit.MILLISECONDS))
                .isInstanceOf(TimeoutException.class);
        last.close();
        assertThat(next.get()).isNotNull();
    }

    @Test
    void requestsThatWaitForTheirAnswersHoldUpNoOthers() throws Exception {
        send(new Handshakes(Duration.ofDays(1)), "http", 2 * Handshakes.AT_ONCE);
    }

    @Test
    void nobodyWaitsLongAtANodeThatShakesNoHands() throws Exception {
        send(new Handshakes(Duration.ofMillis(10)), "https", 2 * Handshakes.AT_ONCE);
    }
}
