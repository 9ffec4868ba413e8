package io.mirach.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AdminSocketTest {
    @TempDir Path stateDir;

    private static String remedyAt(Path socket) {
        return assertThrows(MirachException.class, AdminClient.ofSocket(socket)::node).remedy();
    }

    @Test
    void aNodeThatStartsOrWasKilledIsReportedAsNotUp() throws IOException {
        Path socket = stateDir.resolve("admin.sock");
        assertThat(remedyAt(socket)).contains("still starting").doesNotContain("as root");

        ServerSocketChannel.open(StandardProtocolFamily.UNIX)
                .bind(UnixDomainSocketAddress.of(socket))
                .close();

        assertThat(remedyAt(socket)).contains("is stopped").doesNotContain("as root");
    }

    @Test
    void aMissingStateDirectoryIsNamed() {
        assertThat(remedyAt(stateDir.resolve("typo/admin.sock")))
                .contains(stateDir + "/typo:", "--endpoint");
    }
}
