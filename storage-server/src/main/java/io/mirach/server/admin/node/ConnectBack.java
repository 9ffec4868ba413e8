package io.mirach.server.admin.node;

import io.mirach.admin.AdminClient;
import io.mirach.admin.DataDirView;
import io.mirach.admin.NodeView;
import io.mirach.client.transport.NodeAddress;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Socket;
import java.util.stream.Stream;

/**
 * Makes sure that a joining node can be reached. Its own connections prove nothing, because a
 * firewall lets them out. Blocks.
 */
public final class ConnectBack {
    private ConnectBack() {}

    /**
     * Fails with UNREACHABLE, or with CONFLICT if another node answers.
     *
     * @param client of the HTTP address that the node has named
     */
    public static NodeView to(String name, AdminClient client) {
        String httpAddress = client.endpoints().get(0).toString();
        NodeView view;
        try {
            view = client.node();
        } catch (MirachException e) {
            throw e.code() == ErrorCode.UNREACHABLE ? unreachable(name, httpAddress, e) : e;
        }
        if (!view.name().equals(name)) {
            throw new MirachException(
                    ErrorCode.CONFLICT,
                    httpAddress + " is the address of node '" + view.name() + "'");
        }
        Stream.concat(
                        Stream.of(view.nativeAddress()),
                        view.dataDirs().stream().map(DataDirView::raftAddress))
                .forEach(address -> probe(name, address));
        return view;
    }

    private static void probe(String name, String address) {
        try (Socket socket = new Socket()) {
            socket.connect(
                    NodeAddress.parse(address).resolve(),
                    Math.toIntExact(AdminClient.CONNECT_TIMEOUT.toMillis()));
        } catch (ConnectException refused) {
            // A node opens these ports only once it is a member.
        } catch (IOException blocked) {
            throw unreachable(name, address, blocked);
        }
    }

    private static MirachException unreachable(String name, String address, Exception cause) {
        return new MirachException(
                        ErrorCode.UNREACHABLE,
                        "the cluster cannot connect to node '%s' at %s (%s)"
                                .formatted(name, address, cause.getMessage()),
                        cause)
                .withRemedy(
                        "open that node's ports in its firewall: by default TCP 7480, 7481, and one for each disk from 7482 on. If the address is wrong, correct it with --address. Then join again with the same token");
    }
}
