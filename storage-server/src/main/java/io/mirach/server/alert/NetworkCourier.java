package io.mirach.server.alert;

import io.mirach.model.alert.AlertTarget;
import io.mirach.protocol.Json;
import jakarta.mail.MessagingException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.SSLException;

/** Sends by SMTP or HTTP. */
public final class NetworkCourier implements Courier {
    static final Duration LIMIT = Duration.ofSeconds(30);

    private interface Attempt {
        Outcome over(Dialer dialer) throws IOException, MessagingException;
    }

    private final Dialer.Network network;
    private final Duration limit;

    public NetworkCourier() {
        this(new Dialer.Network() {}, LIMIT);
    }

    NetworkCourier(Dialer.Network network, Duration limit) {
        this.network = network;
        this.limit = limit;
    }

    @Override
    public Outcome send(AlertTarget target, AlertMessage message) {
        return attempt(
                target,
                dialer ->
                        target.mail().isPresent()
                                ? Mail.send(dialer, target.mail().get(), message)
                                : Webhook.call(
                                        dialer,
                                        target.webhookUrl().orElseThrow(),
                                        Optional.of(Json.mapper().writeValueAsBytes(message))));
    }

    @Override
    public Outcome beat(AlertTarget target) {
        return attempt(
                target,
                dialer ->
                        Webhook.call(
                                dialer, target.heartbeatUrl().orElseThrow(), Optional.empty()));
    }

    private Outcome attempt(AlertTarget target, Attempt attempt) {
        try (Dialer dialer = new Dialer(network, target.caPem(), limit)) {
            Outcome outcome;
            try {
                outcome = attempt.over(dialer);
            } catch (IOException | MessagingException | RuntimeException e) {
                outcome = Outcome.failed(reason(e));
            }
            return outcome.delivered() || !dialer.isLate()
                    ? outcome
                    : Outcome.failed("no answer within " + limit.toSeconds() + " s");
        }
    }

    /** In our own words: the JDK's messages name the host, which is part of a secret URL. */
    private static String reason(Exception failure) {
        String otherwise = "the exchange failed with " + failure.getClass().getSimpleName();
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof Dialer.Refusal) {
                return String.valueOf(cause.getMessage());
            } else if (cause instanceof UnknownHostException) {
                return "the host name is unknown";
            } else if (cause instanceof ConnectException) {
                return "the connection was refused";
            } else if (cause instanceof SocketTimeoutException
                    || cause instanceof NoRouteToHostException) {
                return "the host cannot be reached";
            } else if (cause instanceof CertificateException) {
                return "the server's certificate is not trusted, has expired, or names another host";
            } else if (cause instanceof SSLException) {
                otherwise = "TLS failed; check that the port offers it";
            }
        }
        return otherwise;
    }
}
