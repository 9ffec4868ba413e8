package io.mirach.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LoopbackPortsTest {
    @Test
    void noPortIsGivenTwiceThoughAllStayFree() {
        Set<Integer> given = new HashSet<>();
        for (int i = 0; i < 200; i++) {
            int first = LoopbackPorts.findFree(3);
            for (int port = first; port < first + 3; port++) {
                assertThat(given.add(port)).as("port %d is new", port).isTrue();
            }
        }
    }

    @Test
    void portsThatAreTakenAreLeftOut() throws IOException {
        // The rest of a block, so that the next ones are of one block.
        LoopbackPorts.findFree(199);
        int before = LoopbackPorts.findFree(1);
        try (ServerSocket taken =
                new ServerSocket(before + 2, 1, InetAddress.getLoopbackAddress())) {
            int first = LoopbackPorts.findFree(3);
            assertThat(IntStream.range(first, first + 3).toArray())
                    .doesNotContain(taken.getLocalPort());
        }
    }
}
