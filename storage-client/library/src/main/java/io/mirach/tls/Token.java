package io.mirach.tls;

import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A user's secret: {@code mirach_VERSION_SECRET}.
 *
 * @param trustVersion the first that knows it. A node that lags waits for that one, and does not
 *     take a fresh token for a wrong one.
 */
public record Token(long trustVersion, String secret) {
    private static final int SECRET_BYTES = 32;
    private static final Pattern TEXT = Pattern.compile("mirach_(\\d{1,18})_([0-9a-f]{64})");

    /** 256 random bits, in hex. */
    public static String newSecret() {
        byte[] random = new byte[SECRET_BYTES];
        new SecureRandom().nextBytes(random);
        return HexFormat.of().formatHex(random);
    }

    public static Optional<Token> parse(String text) {
        Matcher parts = TEXT.matcher(text.strip());
        return parts.matches()
                ? Optional.of(new Token(Long.parseLong(parts.group(1)), parts.group(2)))
                : Optional.empty();
    }

    public String digest() {
        return Sha256.ofText(secret);
    }

    public String text() {
        return "mirach_" + trustVersion + "_" + secret;
    }

    /** For logs: the secret stays out. */
    @Override
    public String toString() {
        return "token " + Trust.idOf(digest());
    }
}
