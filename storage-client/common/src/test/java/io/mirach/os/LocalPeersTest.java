package io.mirach.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LocalPeersTest {
    private static final InetSocketAddress REMOTE = new InetSocketAddress("127.0.0.1", 50_000);
    private static final InetSocketAddress LOCAL = new InetSocketAddress("127.0.0.1", 4420);
    private static final String SOCKET = "0100007F:C350 0100007F:1144 01";

    @TempDir Path proc;

    private LocalPeers peers(String ownGroup, String table, String socket, int user)
            throws IOException {
        Files.writeString(
                proc.resolve("status"),
                "Name:\tjava\nUid:\t990\t990\t990\t990\nGid:\t1\t%s\t1\t1\n".formatted(ownGroup));
        Files.writeString(
                Files.createDirectories(proc.resolve("net")).resolve(table),
                "  sl  local_address rem_address   st\n   0: %s 00000000:00000000 00:00000000 00000000 %5d  0 1 1\n"
                        .formatted(socket, user));
        return new LocalPeers(proc);
    }

    @ParameterizedTest
    @CsvSource({
        "tcp,  0100007F:C350 0100007F:1144 01,    0, true",
        "tcp,  0100007F:C350 0100007F:1144 01,  990, true",
        "tcp,  0100007F:C350 0100007F:1144 01, 1000, false",
        // Closed, the gateway's own end, and another address with the same port.
        "tcp,  0100007F:C350 0100007F:1144 05,    0, false",
        "tcp,  0100007F:1144 0100007F:C350 01,  990, false",
        "tcp,  0200007F:C350 0100007F:1144 01,    0, false",
        "tcp6, 0000000000000000FFFF00000100007F:C350 0000000000000000FFFF00000100007F:1144 01, 0, true"
    })
    void onlyAnEstablishedSocketOfRootOrTheOwnUserIsTrusted(
            String table, String socket, int user, boolean trusted) throws IOException {
        try (LocalPeers peers = peers("990", table, socket, user)) {
            LocalPeers.Owner owner = peers.ownerOf(REMOTE, LOCAL).join();
            assertThat(owner.trusted()).isEqualTo(trusted);
            assertThat(owner.isOtherUser()).isEqualTo(!trusted);
        }
    }

    @Test
    void aMemberOfTheOwnGroupIsTrustedOnlyWhereTheGroupCounts() throws IOException {
        int nobody = SystemUsers.uidOf("nobody");
        try (LocalPeers peers = peers(SystemUsers.groupsOf(nobody).get(0), "tcp", SOCKET, nobody)) {
            assertThat(peers.ownerTrustingGroup(REMOTE, LOCAL).join().trusted()).isTrue();
            assertThat(peers.ownerOf(REMOTE, LOCAL).join().trusted()).isFalse();
        }
        try (LocalPeers peers = peers("123456", "tcp", SOCKET, nobody)) {
            assertThat(peers.ownerTrustingGroup(REMOTE, LOCAL).join().trusted()).isFalse();
        }
    }

    @Test
    void anotherHostIsNeitherTrustedNorAUser() throws IOException {
        try (LocalPeers peers = peers("990", "tcp", SOCKET, 0)) {
            LocalPeers.Owner owner =
                    peers.ownerOf(new InetSocketAddress("203.0.113.9", 50_000), LOCAL).join();
            assertThat(owner.trusted()).isFalse();
            assertThat(owner.isOtherUser()).isFalse();
        }
    }
}
