package io.mirach.server.transport;

import static io.mirach.server.TestRecords.replicaSetOf;
import static io.mirach.server.transport.ClientDataPathTest.attach;
import static io.mirach.server.transport.ClientDataPathTest.config;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.client.MirachClient;
import io.mirach.client.MirachClients;
import io.mirach.model.Attachment;
import io.mirach.model.Replica;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A shrinking meta group has voters that the map names no more. Heartbeats go the same way. */
@Timeout(60)
class MetaLeaderSearchTest {
    @Test
    void aLeaderThatTheMapNamesNoMoreIsFound() throws Exception {
        try (FakeCluster cluster = new FakeCluster(1L << 30)) {
            List<Replica> staying = cluster.image().metaReplicas().replicas().subList(0, 2);
            cluster.change(map -> map.at(map.version() + 1).withMeta(replicaSetOf(2, staying)));
            cluster.metaLeader = 2;

            try (MirachClient client =
                    MirachClients.connect(config(cluster)).get(30, TimeUnit.SECONDS)) {
                assertThat(attach(client, Attachment.Mode.READ_WRITE).closed()).isNotDone();
            }
        }
    }
}
