package io.mirach.os;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/**
 * Finds out whose socket the other end of a TCP connection within this host is, since any user can
 * connect. Root is trusted, whose the kernel's sockets are; and this process's own user, who has
 * its key anyway. Thread-safe; never blocks.
 */
public final class LocalPeers implements AutoCloseable {
    // A closed socket is shown as root's, whoever had it.
    private static final String ESTABLISHED = "01";
    private static final int MAX_LOOK_UPS = 256;

    /**
     * Who is at the other end.
     *
     * @param uid empty for another host, and for a socket that is no longer established
     */
    public record Owner(boolean onThisHost, OptionalInt uid, boolean trusted) {
        private static final Owner OTHER_HOST = new Owner(false, OptionalInt.empty(), false);
        private static final Owner GONE = new Owner(true, OptionalInt.empty(), false);

        /** Whether it is a user of this host who is not trusted. */
        public boolean isOtherUser() {
            return onThisHost && !trusted;
        }

        public String user() {
            return uid.isPresent()
                    ? "user " + Integer.toUnsignedString(uid.getAsInt())
                    : "an unknown user";
        }
    }

    private record Question(
            InetSocketAddress remote, InetSocketAddress local, CompletableFuture<Owner> owner) {}

    private final Path proc;
    private final ExecutorService reader = thread("local-peers");
    // A directory service may be slow, and root must not wait for it.
    private final ExecutorService directory = thread("local-groups");
    // Guarded by this. One for each connection at most; one reading of the tables answers all.
    private List<Question> open = new ArrayList<>();
    // Guarded by this. Only while they run, so that a change of the group counts at once.
    private final Map<Integer, CompletableFuture<Boolean>> lookUps = new HashMap<>();

    public LocalPeers() {
        this(Path.of("/proc/self"));
    }

    /**
     * @param proc in place of /proc/self
     */
    public LocalPeers(Path proc) {
        this.proc = proc;
    }

    private static ExecutorService thread(String name) {
        return Executors.newSingleThreadExecutor(new DefaultThreadFactory(name, true));
    }

    /** Fails if the kernel's tables cannot be read. */
    public synchronized CompletableFuture<Owner> ownerOf(
            InetSocketAddress remote, InetSocketAddress local) {
        Question question = new Question(remote, local, new CompletableFuture<>());
        open.add(question);
        if (open.size() == 1) {
            reader.execute(this::answerAll);
        }
        return question.owner();
    }

    /** As {@link #ownerOf}, but the members of this process's group are trusted too. */
    public CompletableFuture<Owner> ownerTrustingGroup(
            InetSocketAddress remote, InetSocketAddress local) {
        return ownerOf(remote, local)
                .thenCompose(
                        owner ->
                                owner.trusted() || owner.uid().isEmpty()
                                        ? CompletableFuture.completedFuture(owner)
                                        : isInGroup(owner.uid().getAsInt())
                                                .thenApply(
                                                        member ->
                                                                new Owner(
                                                                        true,
                                                                        owner.uid(),
                                                                        member)));
    }

    private synchronized CompletableFuture<Boolean> isInGroup(int uid) {
        if (!lookUps.containsKey(uid) && lookUps.size() >= MAX_LOOK_UPS) {
            return CompletableFuture.completedFuture(false);
        }
        return lookUps.computeIfAbsent(
                uid, absent -> CompletableFuture.supplyAsync(() -> lookUp(uid), directory));
    }

    private boolean lookUp(int uid) {
        try {
            return SystemUsers.groupsOf(uid).contains(own("Gid:"));
        } catch (IOException unknownUser) {
            return false;
        } finally {
            synchronized (this) {
                lookUps.remove(uid);
            }
        }
    }

    private synchronized List<Question> takeOpen() {
        List<Question> taken = open;
        open = new ArrayList<>();
        return taken;
    }

    private void answerAll() {
        List<Question> questions = takeOpen();
        try {
            Map<String, List<Question>> bySocket = new HashMap<>();
            for (Question question : questions) {
                if (!isOfThisHost(question.remote().getAddress())) {
                    question.owner().complete(Owner.OTHER_HOST);
                    continue;
                }
                for (String key : List.of(key(question, false), key(question, true))) {
                    bySocket.computeIfAbsent(key, first -> new ArrayList<>()).add(question);
                }
            }
            String self = own("Uid:");
            // The kernel writes a table in pieces, and may skip a line if sockets go meanwhile.
            for (String table : List.of("net/tcp", "net/tcp6", "net/tcp", "net/tcp6")) {
                if (questions.stream().anyMatch(question -> !question.owner().isDone())) {
                    answerFrom(proc.resolve(table), bySocket, self);
                }
            }
            questions.forEach(question -> question.owner().complete(Owner.GONE));
        } catch (IOException | UncheckedIOException failure) {
            questions.forEach(question -> question.owner().completeExceptionally(failure));
        }
    }

    private static boolean isOfThisHost(InetAddress address) throws IOException {
        return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
    }

    private static void answerFrom(Path table, Map<String, List<Question>> bySocket, String self)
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
                                for (Question asked :
                                        bySocket.getOrDefault(row[1] + " " + row[2], List.of())) {
                                    asked.owner().complete(owner(row[7], self));
                                }
                            });
        }
    }

    private static Owner owner(String uid, String self) {
        return new Owner(
                true,
                OptionalInt.of((int) Long.parseLong(uid)),
                uid.equals("0") || uid.equals(self));
    }

    /** This process's effective user or group. */
    private String own(String field) throws IOException {
        try (Stream<String> lines = Files.lines(proc.resolve("status"))) {
            return lines.filter(line -> line.startsWith(field))
                    .map(line -> line.split("\\s+", 4)[2])
                    .findFirst()
                    .orElse("0");
        }
    }

    /** The peer's socket as a table shows it. An IPv6 socket may talk to an IPv4 address. */
    private static String key(Question question, boolean ipv6) {
        return key(question.remote(), ipv6) + " " + key(question.local(), ipv6);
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
        directory.shutdown();
    }
}
