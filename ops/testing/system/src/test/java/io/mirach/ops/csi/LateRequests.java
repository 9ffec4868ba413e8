package io.mirach.ops.csi;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.mirach.admin.AdminClient;
import io.mirach.cli.CliClock;
import io.mirach.ops.csi.controller.Cluster;
import io.mirach.ops.csi.controller.ControllerService;
import io.mirach.ops.csi.rpc.SocketServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A controller whose requests reach the cluster once more, as if a first attempt had waited in a
 * stalled node.
 */
final class LateRequests implements AutoCloseable {
    private static final Pattern LENGTH = Pattern.compile("(?im)^Content-Length: (\\d+)");

    final CsiCaller csi;
    private final Path node;
    private final ServerSocketChannel relay = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    private final SocketServer controller;
    private final Queue<String> sent = new ConcurrentLinkedQueue<>();

    LateRequests(CsiCluster cluster) throws IOException {
        node = cluster.socket(1);
        Path api = cluster.folder.resolve("relay.sock");
        Path socket = cluster.folder.resolve("late.sock");
        relay.bind(UnixDomainSocketAddress.of(api));
        new Thread(this::passOn).start();
        controller =
                new SocketServer(
                        socket,
                        ControllerService.of(
                                new Cluster(() -> AdminClient.ofSocket(api)), CliClock.system()));
        csi = new CsiCaller(socket);
    }

    private void passOn() {
        while (relay.isOpen()) {
            try (SocketChannel caller = relay.accept()) {
                String request = read(caller);
                sent.add(request);
                caller.write(ISO_8859_1.encode(ask(request)));
            } catch (IOException e) {
                if (relay.isOpen()) {
                    throw new UncheckedIOException(e);
                }
            }
        }
    }

    private static String read(SocketChannel caller) throws IOException {
        BufferedReader in = new BufferedReader(Channels.newReader(caller, ISO_8859_1));
        StringBuilder request =
                new StringBuilder(
                        in.lines()
                                .takeWhile(line -> !line.isEmpty())
                                .collect(Collectors.joining("\r\n", "", "\r\n\r\n")));
        Matcher length = LENGTH.matcher(request);
        for (int left = length.find() ? Integer.parseInt(length.group(1)) : 0; left > 0; left--) {
            request.append((char) in.read());
        }
        return request.toString();
    }

    private String ask(String request) throws IOException {
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(node))) {
            channel.write(ISO_8859_1.encode(request));
            return new String(Channels.newInputStream(channel).readAllBytes(), ISO_8859_1);
        }
    }

    /** Those since the last call; returns their statuses. */
    List<Integer> deliverChanges() throws IOException {
        List<Integer> statuses = new ArrayList<>();
        for (String request = sent.poll(); request != null; request = sent.poll()) {
            if (!request.startsWith("GET")) {
                statuses.add(Integer.parseInt(ask(request).split(" ", 3)[1]));
            }
        }
        return statuses;
    }

    @Override
    public void close() throws IOException {
        csi.close();
        controller.close();
        relay.close();
    }
}
