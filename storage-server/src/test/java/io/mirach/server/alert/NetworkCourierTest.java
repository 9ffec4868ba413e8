package io.mirach.server.alert;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.StatusView.Health;
import io.mirach.admin.StatusView.Reason;
import io.mirach.model.alert.AlertTarget;
import io.mirach.model.alert.MailSettings;
import io.mirach.model.alert.MailSettings.Tls;
import io.mirach.protocol.Json;
import io.mirach.server.alert.Courier.Outcome;
import jakarta.mail.Header;
import jakarta.mail.internet.MimeMessage;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Real servers on loopback. Names are resolved by a fake, which connects nowhere else. */
@Tag("slow")
class NetworkCourierTest {
    private static final String SECRET_HOST = "secret-host.test";
    private static final ServerKey KEY = ServerKey.of("localhost");
    private static final ServerKey HOOK_KEY = ServerKey.of(SECRET_HOST);
    private static final String TENANTS_TEXT = "Grüße\r\nBcc: eve@example.com\r\n.\r\n\033[2J";
    private static final AlertMessage MESSAGE =
            new AlertMessage.Origin(new UUID(7, 7), new UUID(0xabcdef12L << 32, 1), "n1", 0)
                    .change(
                            List.of(new Reason(Health.WARN, "NEAR_FULL", TENANTS_TEXT, "", null)),
                            List.of());

    private static final class FakeNetwork implements Dialer.Network {
        List<InetAddress> answer = List.of(InetAddress.getLoopbackAddress());
        final List<InetAddress> dialled = new ArrayList<>();
        int lookUps;

        @Override
        public List<InetAddress> resolve(String host) throws UnknownHostException {
            lookUps++;
            if (answer.isEmpty()) {
                throw new UnknownHostException(host);
            }
            return answer;
        }

        @Override
        public void connect(Socket socket, InetSocketAddress to) throws IOException {
            dialled.add(to.getAddress());
            if (!to.getAddress().equals(InetAddress.getLoopbackAddress())) {
                throw new IOException("the test has no server there");
            }
            socket.connect(to);
        }
    }

    private final FakeNetwork network = new FakeNetwork();
    private final Courier courier = new NetworkCourier(network, NetworkCourier.LIMIT);
    @TempDir Path folder;

    private static AlertTarget hook(String url, Optional<String> ca) {
        return new AlertTarget("t", Optional.empty(), Optional.of(url), Optional.of(url), ca);
    }

    private static AlertTarget mail(int port, Tls tls, String password, String ca, String... to) {
        Optional<String> login = Optional.of(password).filter(any -> !password.isEmpty());
        var settings =
                new MailSettings(
                        "localhost",
                        port,
                        tls,
                        MailServer.USER,
                        to.length == 0 ? List.of("ops@example.com") : List.of(to),
                        login.map(any -> MailServer.USER),
                        login);
        return new AlertTarget(
                "t", Optional.of(settings), Optional.empty(), Optional.empty(), Optional.of(ca));
    }

    private String failure(AlertTarget target) {
        Outcome outcome = courier.send(target, MESSAGE);
        assertThat(outcome.delivered()).isFalse();
        assertThat(outcome.failure()).doesNotContain(SECRET_HOST, WebhookServer.BODY);
        return outcome.failure();
    }

    @ParameterizedTest
    @EnumSource(Tls.class)
    void aMailArrivesAndTenantsTextStaysText(Tls tls) throws Exception {
        try (var server = new MailServer(folder, tls, KEY)) {
            String password = tls == Tls.NONE ? "" : MailServer.PASSWORD;
            assertThat(courier.send(mail(server.port, tls, password, KEY.ca()), MESSAGE))
                    .isEqualTo(Outcome.DONE);

            assertThat(server.mails()).hasSize(1);
            MimeMessage mail = server.mails().get(0);
            assertThat(mail.getSubject()).isEqualTo("Mirach abcdef12 WARN: NEAR_FULL");
            assertThat(mail.getMessageID()).startsWith("<" + MESSAGE.id() + "@");
            assertThat(mail.getContentType()).startsWith("text/plain");
            assertThat(Collections.list(mail.getAllHeaders()))
                    .map(Header::getValue)
                    .noneMatch(value -> value.contains("eve"));
            assertThat(mail.getContent().toString().replace("\r\n", "\n"))
                    .isEqualTo(MESSAGE.text())
                    .contains("Grüße\\u000d\\nBcc: eve")
                    .doesNotContain("\033");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"STARTTLS", "IMPLICIT"})
    void onlyAVerifiedServerGetsThePassword(Tls tls) throws Exception {
        try (var untrusted = new MailServer(folder, tls, KEY);
                var misnamed = new MailServer(folder, tls, HOOK_KEY);
                var plain = new MailServer(folder, Tls.NONE, KEY)) {
            for (MailServer server : List.of(untrusted, misnamed)) {
                assertThat(failure(mail(server.port, tls, MailServer.PASSWORD, HOOK_KEY.ca())))
                        .contains("certificate");
            }
            assertThat(failure(mail(plain.port, tls, MailServer.PASSWORD, KEY.ca())))
                    .contains("TLS");
            assertThat(List.of(untrusted, misnamed, plain)).noneMatch(MailServer::sawLogin);
        }
    }

    @Test
    void refusalsSayWhatToFixAndOneLostMailboxSilencesNobody() throws Exception {
        try (var server = new MailServer(folder, Tls.STARTTLS, KEY)) {
            int port = server.port;
            String good = MailServer.PASSWORD;
            assertThat(failure(mail(port, Tls.STARTTLS, "wrong", KEY.ca()))).contains("password");
            assertThat(server.sawLogin()).isTrue();
            assertThat(failure(mail(port, Tls.STARTTLS, "", KEY.ca()))).contains("530");
            assertThat(failure(mail(port, Tls.STARTTLS, good, KEY.ca(), "gone@example.com")))
                    .contains("550 no such mailbox");
            assertThat(server.mails()).isEmpty();

            Outcome partly =
                    courier.send(
                            mail(port, Tls.STARTTLS, good, KEY.ca(), "gone@a.test", "ops@a.test"),
                            MESSAGE);
            assertThat(partly.delivered()).isTrue();
            assertThat(partly.failure()).contains("550 no such mailbox");
            assertThat(server.mails().get(0).getHeader("Delivered-To"))
                    .containsExactly("ops@a.test");
        }
    }

    @Test
    void aWebhookGetsJsonOverVerifiedTlsAtTheAddressThatWasChecked() throws Exception {
        try (var server = WebhookServer.withTls(HOOK_KEY)) {
            String url = "https://me:p%40ss@" + SECRET_HOST + ":" + server.port() + "/a%20b?c=d";
            AlertTarget target = hook(url, Optional.of(HOOK_KEY.ca()));
            assertThat(courier.send(target, MESSAGE)).isEqualTo(Outcome.DONE);
            assertThat(network.lookUps).isEqualTo(1);
            assertThat(courier.beat(target)).isEqualTo(Outcome.DONE);

            assertThat(failure(hook(url, Optional.empty()))).contains("certificate");
            assertThat(failure(hook(url.replace("secret-", "other-"), target.caPem())))
                    .contains("certificate");

            assertThat(server.requests)
                    .map(WebhookServer.Request::line)
                    .containsExactly("POST /a%20b?c=d", "GET /a%20b?c=d");
            WebhookServer.Request post = server.requests.get(0);
            assertThat(post.headers().getFirst("Authorization")).isEqualTo("Basic bWU6cEBzcw==");
            assertThat(post.headers().getFirst("Content-Type")).isEqualTo("application/json");
            assertThat(Json.mapper().readValue(post.body(), AlertMessage.class)).isEqualTo(MESSAGE);
            assertThat(Json.mapper().readTree(post.body()).fieldNames())
                    .toIterable()
                    .containsExactly(
                            "id kind cluster node timeMs severity title text problems events omitted"
                                    .split(" "));
        }
    }

    @Test
    void noRedirectIsFollowedAndNoBodyIsShown() throws Exception {
        try (var server = new WebhookServer()) {
            AlertTarget target = hook(server.url("/hook"), Optional.empty());
            server.status = 307;
            assertThat(failure(target)).contains("307", "redirects");
            server.status = 500;
            assertThat(failure(target)).contains("500");
            assertThat(server.requests).hasSize(2).allMatch(r -> r.line().equals("POST /hook"));
        }
    }

    @Test
    void linkLocalAddressesAreRefusedAfterResolving() throws Exception {
        byte[] mapped = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, -1, -1, (byte) 169, (byte) 254, 7, 7};
        AlertTarget hook = hook("https://" + SECRET_HOST + "/", Optional.empty());
        for (InetAddress address :
                List.of(
                        InetAddress.getByName("169.254.7.7"),
                        InetAddress.getByName("fe80::7"),
                        Inet6Address.getByAddress(null, mapped, 0),
                        InetAddress.getByName("0.0.0.0"))) {
            network.answer = List.of(InetAddress.getByName("192.0.2.7"), address);
            assertThat(failure(hook)).contains("link-local");
            assertThat(courier.beat(hook).failure()).contains("link-local");
            assertThat(failure(mail(587, Tls.STARTTLS, "", KEY.ca()))).contains("link-local");
        }
        network.answer = List.of(InetAddress.getByName("192.0.2.7"));
        assertThat(failure(hook("http://localhost/", Optional.empty()))).contains("needs TLS");
        assertThat(failure(mail(25, Tls.NONE, "", KEY.ca()))).contains("needs TLS");
        network.answer = List.of();
        assertThat(failure(hook)).isEqualTo("the host name is unknown");
        assertThat(network.dialled).isEmpty();
    }

    @Test
    void theNextAddressOfAHostIsTried() throws Exception {
        network.answer =
                List.of(InetAddress.getByName("192.0.2.7"), InetAddress.getLoopbackAddress());
        try (var server = WebhookServer.withTls(KEY)) {
            var target = hook("https://localhost:" + server.port(), Optional.of(KEY.ca()));
            assertThat(courier.send(target, MESSAGE)).isEqualTo(Outcome.DONE);
        }
    }

    @Test
    void aServerThatNeverFinishesIsClosedAtTheDeadline() throws Exception {
        Courier impatient = new NetworkCourier(network, Duration.ofSeconds(1));
        for (boolean byMail : List.of(true, false)) {
            assertThat(againstEndless(impatient, byMail, 1, 50_000_000))
                    .isEqualTo(Outcome.failed("no answer within 1 s"));
        }
    }

    @Test
    void anEndlessAnswerDoesNotFillTheHeap() throws Exception {
        for (boolean byMail : List.of(true, false)) {
            assertThat(againstEndless(courier, byMail, 8192, 0).failure()).contains("too long");
        }
    }

    /** Returns once the server has seen the connection closed. */
    private static Outcome againstEndless(Courier sender, boolean byMail, int bytes, long gapNanos)
            throws Exception {
        try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CompletableFuture<IOException> closed =
                    CompletableFuture.supplyAsync(
                            () -> {
                                try (Socket socket = listener.accept()) {
                                    OutputStream out = socket.getOutputStream();
                                    while (true) {
                                        out.write(
                                                "2".repeat(bytes).getBytes(StandardCharsets.UTF_8));
                                        LockSupport.parkNanos(gapNanos);
                                    }
                                } catch (IOException e) {
                                    return e;
                                }
                            });
            int port = listener.getLocalPort();
            Outcome outcome =
                    sender.send(
                            byMail
                                    ? mail(port, Tls.NONE, "", KEY.ca())
                                    : hook("http://localhost:" + port, Optional.empty()),
                            MESSAGE);
            closed.get();
            return outcome;
        }
    }
}
