package io.mirach.server.node.forming;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.access.EnterRequest;
import io.mirach.admin.access.FoundRequest;
import io.mirach.admin.access.JoinCheckRequest;
import io.mirach.admin.access.JoinRequest;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.config.NodeConfigFile;
import io.mirach.server.node.dir.NodeIdentity;
import io.mirach.tls.JoinCode;
import io.mirach.tls.Pem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FoundingTest {
    @TempDir Path folder;

    @Test
    void aRepeatedJoinIsAnsweredWhileTheClusterForms() throws Exception {
        NodeConfig config =
                NodeConfigFile.read(
                        Files.writeString(
                                folder.resolve("node.yaml"),
"""
name: n1
data-dirs: [~/disk]
state-dir: ~/state
http-address: 127.0.0.1:1
native-address: 127.0.0.1:2
raft-address: 127.0.0.1:3
"""
                                        .replace("~", folder.toString())));
        CompletableFuture<Boolean> forming = new CompletableFuture<>();
        CompletableFuture<Boolean> formed = new CompletableFuture<>();
        ExecutorService threads = Executors.newCachedThreadPool();
        try (NodeIdentity identity = NodeIdentity.open(config)) {
            Founding founding =
                    new Founding(
                            config,
                            NodeSecurity.open(config, identity),
                            (request, first) -> {
                                forming.complete(true);
                                formed.join();
                            },
                            Clock.systemUTC());
            List<String> tokens = founding.begin(new FoundRequest(3, 0, Optional.empty())).codes();
            JoinRequest last = join(tokens.get(1), "n3");
            assertThat(founding.check(new JoinCheckRequest(last.secret()))).isPresent();
            founding.redeem(join(tokens.get(0), "n2"));
            founding.redeem(last);
            founding.enter("n2", new EnterRequest("127.0.0.2:1"));
            Future<?> entered =
                    threads.submit(() -> founding.enter("n3", new EnterRequest("127.0.0.3:1")));
            forming.get(30, TimeUnit.SECONDS);

            assertThat(threads.submit(() -> founding.redeem(last)).get(30, TimeUnit.SECONDS))
                    .isPresent();
            assertThatThrownBy(() -> founding.redeem(join(tokens.get(1), "n4")))
                    .hasMessageContaining("used");
            formed.complete(true);
            entered.get();
        } finally {
            formed.complete(true);
            threads.shutdown();
        }
    }

    private static JoinRequest join(String token, String name) {
        return new JoinRequest(
                JoinCode.parse("node", token).secret(),
                name,
                Pem.of(Pem.newKey().getPublic()),
                List.of(),
                Optional.empty());
    }
}
