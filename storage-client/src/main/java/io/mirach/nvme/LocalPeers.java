package io.mirach.nvme;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/**
 * Finds out whose socket the other end of a loopback connection is. Any user can read the names
 * that a Connect needs in sysfs, so only root is served, whose the kernel's sockets are; and this
 * process's own user, who has its key anyway. Thread-safe; never blocks.
 */
final class LocalPeers implements AutoCloseable {
    // A closed socket is shown as root's, whoever had it.
    private static final String ESTABLISHED = "01";

    private record Question(Peer peer, CompletableFuture<Boolean> trusted) {}

    private final Path proc;
    private final ExecutorService reader =
            Executors.newSingleThreadExecutor(new DefaultThreadFactory("nvme-peers", true));
    // Guarded by this. One for each connection at most; one reading of the tables answers all.
    private List<Question> open = new ArrayList<>();

    /**
     * @param proc /proc/self
     */
    LocalPeers(Path proc) {
        this.proc = proc;
    }

    synchronized CompletableFuture<Boolean> isTrusted(Peer peer) {
        Question question = new Question(peer, new CompletableFuture<>());
        open.add(question);
        if (open.size() == 1) {
            reader.execute(this::answerAll);
        }
        return question.trusted();
    }

    private synchronized List<Question> takeOpen() {
        List<Question> taken = open;
        open = new ArrayList<>();
        return taken;
    }

    private void answerAll() {
        List<Question> questions = takeOpen();
        try {
            Map<String, Question> bySocket = new HashMap<>();
            for (Question question : questions) {
                bySocket.put(key(question.peer(), false), question);
                bySocket.put(key(question.peer(), true), question);
            }
            String self = ownUser();
            // The kernel writes a table in pieces, and may skip a line if sockets go meanwhile.
            for (String table : List.of("net/tcp", "net/tcp6", "net/tcp", "net/tcp6")) {
                if (questions.stream().anyMatch(question -> !question.trusted().isDone())) {
                    answerFrom(proc.resolve(table), bySocket, self);
                }
            }
            questions.forEach(question -> question.trusted().complete(false));
        } catch (IOException | UncheckedIOException failure) {
            questions.forEach(question -> question.trusted().completeExceptionally(failure));
        }
    }

    private static void answerFrom(Path table, Map<String, Question> bySocket, String self)
            throws IOException {
        if (!Files.exists(table)) {
            return;
        }
        try (Stream<String> lines = Files.lines(table)) {
            lines.skip(1)
                    .map(line -> line.strip().split(" +", 9))
                    .filter(row -> row[3].equals(ESTABLISHED))
                    .forEach(
                            row -> {
                                Question asked = bySocket.get(row[1] + " " + row[2]);
                                if (asked != null) {
                                    asked.trusted()
                                            .complete(row[7].equals("0") || row[7].equals(self));
                                }
                            });
        }
    }

    private String ownUser() throws IOException {
        try (Stream<String> lines = Files.lines(proc.resolve("status"))) {
            return lines.filter(line -> line.startsWith("Uid:"))
                    .map(line -> line.split("\\s+", 4)[2])
                    .findFirst()
                    .orElse("0");
        }
    }

    /** The peer's socket as a table shows it. An IPv6 socket may talk to an IPv4 address. */
    private static String key(Peer peer, boolean ipv6) {
        return key(peer.remote(), ipv6) + " " + key(peer.local(), ipv6);
    }

    private static String key(InetSocketAddress end, boolean ipv6) {
        byte[] address = end.getAddress().getAddress();
        ByteBuffer words =
                ipv6 && address.length == 4
                        ? ByteBuffer.allocate(16).putInt(8, 0xffff).put(12, address)
                        : ByteBuffer.wrap(address);
        words.order(ByteOrder.nativeOrder());
        HexFormat hex = HexFormat.of().withUpperCase();
        StringBuilder text = new StringBuilder();
        while (words.hasRemaining()) {
            text.append(hex.toHexDigits(words.getInt()));
        }
        return text + ":" + hex.toHexDigits((short) end.getPort());
    }

    @Override
    public void close() {
        reader.shutdown();
    }
}
