package io.mirach.nbd;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.testing.SparseVolume;
import java.util.Arrays;
import org.junit.jupiter.api.AfterEach;

/**
 * A session without a socket, and what it may enter: a volume in memory, {@code disk}, and one that
 * is read-only, {@code frozen}. What it holds has to be given back in the end.
 */
abstract class SessionOnSparseVolume {
    static final long SIZE_BYTES = 256L << 20;
    static final int READ = NbdProtocol.CMD_READ;
    static final int WRITE = NbdProtocol.CMD_WRITE;

    final SparseVolume volume = new SparseVolume("disk", SIZE_BYTES);
    final SparseVolume frozen = new SparseVolume("frozen", SIZE_BYTES, true, Runnable::run);
    final FixedCatalog catalog = new FixedCatalog(volume, frozen);
    final SessionClient client = new SessionClient(catalog);

    @AfterEach
    void everyHoldIsGivenBack() {
        client.close();
        volume.releaseAll();
        client.channel.runPendingTasks();
        assertThat(catalog.holds()).isEmpty();
    }

    static byte[] bytes(int length, int value) {
        byte[] bytes = new byte[length];
        Arrays.fill(bytes, (byte) value);
        return bytes;
    }

    void assertRefused(SessionClient.Reply reply, NbdErrno errno) {
        assertThat(reply.errno()).isEqualTo(errno.number());
    }

    void assertStillServes() {
        assertThat(client.unseenBytes()).isZero();
        assertThat(client.write(123, (byte) 1, (byte) 2).errno()).isZero();
        assertThat(client.read(122, 4)).containsExactly(0, 1, 2, 0);
        assertThat(client.unseenBytes()).isZero();
    }
}
