package io.mirach.server.security;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.mirach.model.ClusterLevel;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Keyring;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The console's sessions that have ended before their tokens. A logout is never undone, so nodes
 * merge what they know in any order, and need no quorum. From level 7 on it lies in the state-dir.
 * Changes block. Thread-safe.
 */
@NullMarked
public final class Logouts {
    public static final int PER_TOKEN = 32;

    private static final Logger LOG = LoggerFactory.getLogger(Logouts.class);
    private static final String FILE = "logouts.json";

    /**
     * @param sessions the newest that have ended, the newest first. Once there are {@link
     *     #PER_TOKEN}, all older ones count as ended too.
     */
    public record OfToken(long expiresAtMs, List<String> sessions) {
        public OfToken {
            sessions =
                    sessions.stream()
                            .distinct()
                            .sorted(Comparator.reverseOrder())
                            .limit(PER_TOKEN)
                            .toList();
        }

        OfToken plus(OfToken other) {
            return new OfToken(
                    Math.max(expiresAtMs, other.expiresAtMs),
                    Stream.concat(sessions.stream(), other.sessions.stream()).toList());
        }

        boolean includes(String session) {
            return sessions.contains(session)
                    || (sessions.size() == PER_TOKEN
                            && session.compareTo(sessions.get(PER_TOKEN - 1)) < 0);
        }
    }

    /**
     * @param tokens by their digests
     */
    public record Known(Map<String, OfToken> tokens) {
        static final Known NOTHING = new Known(Map.of());

        public Known {
            tokens = new TreeMap<>(tokens);
        }
    }

    private final Keyring keyring;
    private final IntSupplier level;
    private final LongSupplier clock;
    private volatile Known known;
    private volatile String digest;
    private volatile Consumer<Known> announcer = news -> {};
    // Guarded by this.
    private Known stored;

    /**
     * Fails with INVALID_CONFIG.
     *
     * @param level that the node's data dirs have noted
     * @param clock by which tokens expire
     */
    public Logouts(Keyring keyring, IntSupplier level, LongSupplier clock) {
        this.keyring = keyring;
        this.level = level;
        this.clock = clock;
        this.stored = file().map(Logouts::read).orElse(Known.NOTHING);
        this.known = stored;
        this.digest = Sha256.ofText(json(stored));
    }

    private Optional<Path> file() {
        return keyring.folder().map(folder -> folder.resolve(FILE));
    }

    private static Known read(Path file) {
        try {
            Optional<String> text = PrivateFiles.read(file);
            return text.isEmpty()
                    ? Known.NOTHING
                    : Json.mapper().readValue(text.get(), Known.class);
        } catch (IOException e) {
            throw new MirachException(ErrorCode.INVALID_CONFIG, file + " cannot be read: " + e, e)
                    .withRemedy("delete it; the other nodes have copies");
        }
    }

    /**
     * Never blocks.
     *
     * @param session sorts after the older sessions of its token
     */
    public boolean hasEnded(String tokenDigest, String session) {
        OfToken ended = known.tokens().get(tokenDigest);
        return ended != null && ended.includes(session);
    }

    /** Returns once the nodes that answer know it too. */
    public void end(String tokenDigest, long expiresAtMs, String session) {
        Known news = new Known(Map.of(tokenDigest, new OfToken(expiresAtMs, List.of(session))));
        merge(news);
        announcer.accept(news);
    }

    void announceBy(Consumer<Known> next) {
        announcer = next;
    }

    boolean areShared() {
        return level.getAsInt() >= ClusterLevel.SAFE_DEFAULTS && keyring.trust().isPresent();
    }

    Known known() {
        return known;
    }

    /** Equal on nodes that know the same. */
    String digest() {
        return digest;
    }

    synchronized void merge(Known news) {
        Map<String, OfToken> all = new TreeMap<>(known.tokens());
        news.tokens().forEach((token, ended) -> all.merge(token, ended, OfToken::plus));
        // A token may be renewed. One that the trust lacks may return after a recovery.
        long nowMs = clock.getAsLong();
        all.entrySet()
                .removeIf(
                        each ->
                                each.getValue().expiresAtMs() <= nowMs
                                        && keyring.trust()
                                                .filter(
                                                        trust ->
                                                                trust.grants()
                                                                        .containsKey(each.getKey()))
                                                .isEmpty());
        if (!all.equals(known.tokens())) {
            known = new Known(all);
            digest = Sha256.ofText(json(known));
        }
        if (areShared() && !known.equals(stored)) {
            // Also if it fails: the other nodes tell it again after a restart.
            stored = known;
            try {
                PrivateFiles.replace(file().orElseThrow(), json(known));
            } catch (IOException e) {
                LOG.warn("cannot write {}: {}", FILE, e.toString());
            }
        }
    }

    private static String json(Known value) {
        try {
            return Json.mapper().writeValueAsString(value);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write the logouts", e);
        }
    }
}
