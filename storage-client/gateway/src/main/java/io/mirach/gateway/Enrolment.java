package io.mirach.gateway;

import io.mirach.admin.AdminClient;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.JoinView;
import io.mirach.admin.access.KeyRequest;
import io.mirach.config.ConfigText;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Credentials;
import io.mirach.tls.Keyring;
import io.mirach.tls.Pem;
import java.nio.file.Path;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How a gateway joins without a secret: it waits until the cluster trusts its key. That may take
 * months, so it only asks a node who it is, which is no refusal and leaves no audit record. Blocks;
 * confined to the thread that starts the gateway.
 */
final class Enrolment {
    private static final Logger LOG = LoggerFactory.getLogger(Enrolment.class);
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final GatewayConfig config;
    private final Path ca;
    private final Keyring keyring;
    private String saidWhy = "";

    Enrolment(GatewayConfig config, Path ca, Keyring keyring) {
        this.config = config;
        this.ca = ca;
        this.keyring = keyring;
    }

    /** Returns once the keyring has a trust. Fails with INVALID_CONFIG. */
    void await() {
        boolean joinedOnce = keyring.trust().isPresent();
        if (joinedOnce && !wasRemoved()) {
            return;
        }
        AccessClient nodes = client(Credentials.ofKey(keyring, authorities()));
        while (!join(nodes)) {
            new CompletableFuture<Boolean>()
                    .completeOnTimeout(true, PAUSE.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
            // It may have been given a code instead.
            keyring.reloadUnlessJoined();
            if (!joinedOnce && keyring.trust().isPresent()) {
                return;
            }
        }
    }

    /** In doubt it goes on by the keys that it knows, as any gateway does. */
    private boolean wasRemoved() {
        try {
            return client(Credentials.ofMachine(keyring)).session().role() != Role.GATEWAY;
        } catch (MirachException silent) {
            return false;
        }
    }

    private AccessClient client(Credentials credentials) {
        // Many hosts have the same list.
        List<HttpEndpoint> endpoints = new ArrayList<>(config.endpoints());
        Collections.shuffle(endpoints);
        return new AccessClient(new AdminClient(endpoints, credentials));
    }

    private List<X509Certificate> authorities() {
        try {
            List<X509Certificate> found = Pem.certificates(ConfigText.read(ca));
            if (found.isEmpty()) {
                throw new IllegalArgumentException("there is no certificate in PEM");
            }
            return found;
        } catch (IllegalArgumentException e) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG, "ca: " + ca + ": " + e.getMessage(), e)
                    .withRemedy("write the output of 'mirach ca show --pem' there");
        }
    }

    private boolean join(AccessClient nodes) {
        PublicKey key = keyring.makeKey().getPublic();
        Optional<JoinView> answer = ask(nodes, key);
        if (answer.isEmpty()) {
            return false;
        }
        JoinView joined = answer.get();
        if (!joined.grant().name().equals(config.name())) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            "this key is enrolled for gateway '"
                                    + joined.grant().name()
                                    + "', not for '"
                                    + config.name()
                                    + "'")
                    .withRemedy(
                            "correct 'name' in the configuration, or remove that gateway and enrol this one");
        }
        keyring.join(joined.trust(), joined.certificate());
        LOG.info("gateway {} has joined cluster {}", config.name(), joined.trust().clusterId());
        return true;
    }

    private Optional<JoinView> ask(AccessClient nodes, PublicKey key) {
        String why = "key " + Sha256.ofKey(key) + " is not enrolled";
        try {
            if (nodes.session().role() == Role.GATEWAY) {
                return Optional.of(nodes.joinByKey(new KeyRequest(Pem.of(key))));
            }
        } catch (MirachException e) {
            why = String.valueOf(e.getMessage());
        }
        if (!why.equals(saidWhy)) {
            LOG.info("gateway {} waits to join: {}", config.name(), why);
            saidWhy = why;
        }
        return Optional.empty();
    }
}
