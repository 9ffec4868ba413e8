package io.mirach.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.client.MirachClient;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Credentials;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PatientConnectorTest {
    private final MirachClient cluster = new FakeCluster();
    private final Deque<ErrorCode> failures = new ArrayDeque<>();

    private MirachClient connect() throws Exception {
        return new PatientConnector(
                        (config, host, secret, credentials, loops) ->
                                failures.isEmpty()
                                        ? CompletableFuture.completedFuture(cluster)
                                        : CompletableFuture.failedFuture(
                                                new MirachException(failures.remove(), "not yet")),
                        Duration.ofMillis(1))
                .connect(null, "host", "secret", Credentials.NONE, null)
                .get(30, TimeUnit.SECONDS);
    }

    @Test
    void aClusterThatComesLaterIsWaitedFor() throws Exception {
        failures.addAll(
                List.of(ErrorCode.UNREACHABLE, ErrorCode.NOT_INITIALISED, ErrorCode.UNREACHABLE));
        assertThat(connect()).isSameAs(cluster);
        assertThat(failures).isEmpty();
    }

    @Test
    void whatTimeDoesNotHealIsAFailureAtOnce() {
        failures.addAll(List.of(ErrorCode.UNREACHABLE, ErrorCode.WRONG_CLUSTER, ErrorCode.TIMEOUT));
        assertThatThrownBy(this::connect).hasRootCauseMessage("not yet");
        assertThat(failures).containsExactly(ErrorCode.TIMEOUT);
    }
}
