package io.mirach.server.admin.console;

import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Token;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * The codes in the links of {@code mirach console}: {@code SECRET.NODE}. Only the node that made
 * one knows it, and only in memory. So none can work twice. Thread-safe.
 */
public final class LoginLinks {
    public static final Duration LIFE = Duration.ofMinutes(1);
    static final int MAX_PER_TOKEN = 16;

    private record Link(String tokenDigest, long madeNanos) {}

    private final String node;
    private final LongSupplier nanos;
    // By the digests of their codes.
    private final Map<String, Link> unused = new HashMap<>();

    public LoginLinks(String node, LongSupplier nanos) {
        this.node = node;
        this.nanos = nanos;
    }

    /** A new code for the holder of a token. Fails with BACK_PRESSURED. */
    public synchronized String make(String tokenDigest) {
        unused.values().removeIf(link -> !isFresh(link));
        if (unused.values().stream().filter(link -> link.tokenDigest().equals(tokenDigest)).count()
                >= MAX_PER_TOKEN) {
            throw new MirachException(
                            ErrorCode.BACK_PRESSURED,
                            "this token has " + MAX_PER_TOKEN + " unused links")
                    .withRemedy("use one of them, or wait a minute");
        }
        String code = Token.newSecret() + "." + node;
        unused.put(Sha256.ofText(code), new Link(tokenDigest, nanos.getAsLong()));
        return code;
    }

    /** The node that a code names, unless it is this one. */
    public Optional<String> otherMaker(String code) {
        return Optional.of(code.substring(code.indexOf('.') + 1))
                .filter(name -> !name.equals(node));
    }

    /** Uses a code up, and returns the digest of its token. */
    public synchronized Optional<String> redeem(String code) {
        return Optional.ofNullable(unused.remove(Sha256.ofText(code)))
                .filter(this::isFresh)
                .map(Link::tokenDigest);
    }

    private boolean isFresh(Link link) {
        return nanos.getAsLong() - link.madeNanos() < LIFE.toNanos();
    }
}
