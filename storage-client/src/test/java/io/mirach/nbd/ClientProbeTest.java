package io.mirach.nbd;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Bytes that go ahead of a reply leave the stream of replies whole. */
class ClientProbeTest extends SessionOnSparseVolume {
    @ParameterizedTest
    @EnumSource
    void anyReplyCanFollow(HeaderStyle style) {
        if (style == HeaderStyle.EXTENDED) {
            client.enterExtended("disk", "base:allocation");
            requireAnswerAfterProbes(NbdProtocol.CMD_BLOCK_STATUS, 2);
        } else {
            client.enter("disk", style == HeaderStyle.STRUCTURED);
        }
        for (int probes = 1; probes <= Integer.BYTES; probes++) {
            requireAnswerAfterProbes(NbdProtocol.CMD_TRIM, probes);
        }
        assertStillServes();
    }

    private void requireAnswerAfterProbes(int type, int probes) {
        volume.hold();
        long cookie = client.request(type, 0, 0, 4096);
        for (int i = 0; i < probes; i++) {
            CompletableFuture<Void> there = catalog.newestClient().confirm();
            client.runPending();
            assertThat(there).isCompleted();
        }
        assertThat(client.unseenBytes()).isEqualTo(probes);
        volume.releaseAll();
        assertThat(client.reply().cookie()).isEqualTo(cookie);
    }
}
