package io.mirach.server.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.model.LayerId;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RepairsTest {
    private static final UUID GROUP = new UUID(1, 1);

    @Test
    void theBlocksOfLostSegmentsFillABoundedListAndHaveTheReplicaRebuilt() {
        try (Repairs repairs =
                new Repairs(
                        group -> Optional.empty(),
                        null,
                        dir -> Optional.empty(),
                        ByteBufAllocator.DEFAULT)) {
            for (int block = 0; block < 50_000; block++) {
                repairs.damaged(GROUP, new LayerId(1), block, "its segment is gone");
            }
            assertThat(repairs.damageOf(GROUP).blocks()).isEqualTo(Repairs.MAX_BLOCKS);
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> repairs.damageOf(GROUP).beyondRepair().isPresent());
        }
    }
}
