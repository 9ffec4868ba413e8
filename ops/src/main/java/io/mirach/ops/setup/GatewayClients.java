package io.mirach.ops.setup;

import io.mirach.gateway.GatewayConfig;
import io.mirach.nbd.NbdAddress;
import io.mirach.ops.disk.NodeHost;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Asks the kernel who is connected to this machine's gateway, which needs no cluster. */
final class GatewayClients {
    private static final String TCP_ESTABLISHED = "01";
    private static final String UNIX_CONNECTED = "03";

    private GatewayClients() {}

    static void requireNone(NodeHost host, GatewayConfig config) throws IOException {
        Set<Integer> ports = new HashSet<>();
        Set<String> sockets = new HashSet<>();
        for (NbdAddress address : config.listen()) {
            if (address instanceof NbdAddress.Tcp tcp) {
                ports.add(tcp.port());
            } else if (address instanceof NbdAddress.Unix unix) {
                sockets.add(unix.path().toString());
            }
        }
        config.listenNvme().forEach(nvme -> ports.add(nvme.port()));
        long connections =
                Stream.concat(rows(host, "tcp", 5), rows(host, "tcp6", 5))
                                .filter(row -> row.get(3).equals(TCP_ESTABLISHED))
                                .map(
                                        row ->
                                                Integer.parseInt(
                                                        row.get(1).replaceFirst(".*:", ""), 16))
                                .filter(ports::contains)
                                .count()
                        + rows(host, "unix", 8)
                                .filter(
                                        row ->
                                                row.get(5).equals(UNIX_CONNECTED)
                                                        && sockets.contains(row.get(7)))
                                .count();
        if (connections > 0) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "guests or mapped volumes use this machine's gateway; open connections: "
                                    + connections)
                    .withRemedy(
                            "stop or migrate the guests, and run 'mirach unmap' for each mapped volume. To keep the gateway, name what to reset, as in 'mirach reset node'");
        }
    }

    private static Stream<List<String>> rows(NodeHost host, String table, int columns)
            throws IOException {
        return PrivateFiles.read(host.file("/proc/net/" + table))
                .orElse("")
                .lines()
                .map(line -> List.of(line.strip().split(" +", columns)))
                .filter(row -> row.size() == columns);
    }
}
