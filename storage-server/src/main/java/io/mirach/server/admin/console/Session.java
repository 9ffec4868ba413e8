package io.mirach.server.admin.console;

import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.tls.Token;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.Signature;
import java.security.spec.X509EncodedKeySpec;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A node's signed word that a browser has proven a token. The token itself is not in it.
 *
 * @param trustVersion one that knows the token and the node
 * @param id distinguishes the sessions of one token: when it began, and a random part
 * @param nodeKey the public key of the node that has signed, in hex
 * @param signature in hex
 */
public record Session(
        long trustVersion, String tokenDigest, String id, String nodeKey, String signature) {
    private static final String ALGORITHM = "SHA256withECDSA";
    // The same key signs handshakes, and none of those begins like this.
    private static final String PURPOSE = "Mirach: a session of the console\n";
    private static final HexFormat HEX = HexFormat.of();
    private static final int TIMED_ID_CHARS = 80;
    private static final int RANK_CHARS = 32;
    private static final Pattern TEXT =
            Pattern.compile("(\\d{1,18})" + "\\.((?:[0-9a-f]{2}){32,128})".repeat(4));

    static Session signed(long trustVersion, String tokenDigest, KeyPair node) {
        String id = HEX.toHexDigits(Scheduler.wallTimeMs()) + Token.newSecret();
        try {
            Signature signer = Signature.getInstance(ALGORITHM);
            signer.initSign(node.getPrivate());
            signer.update(claim(trustVersion, tokenDigest, id));
            return new Session(
                    trustVersion,
                    tokenDigest,
                    id,
                    HEX.formatHex(node.getPublic().getEncoded()),
                    HEX.formatHex(signer.sign()));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot sign a session", e);
        }
    }

    private static byte[] claim(long trustVersion, String tokenDigest, String id) {
        return (PURPOSE + trustVersion + "." + tokenDigest + "." + id)
                .getBytes(StandardCharsets.US_ASCII);
    }

    static Optional<Session> parse(String text) {
        Matcher parts = TEXT.matcher(text);
        return parts.matches()
                ? Optional.of(
                        new Session(
                                Long.parseLong(parts.group(1)),
                                parts.group(2),
                                parts.group(3),
                                parts.group(4),
                                parts.group(5)))
                : Optional.empty();
    }

    String text() {
        return trustVersion + "." + tokenDigest + "." + id + "." + nodeKey + "." + signature;
    }

    /** A short id that sorts after those of older sessions. Ids from before 0.7 have no time. */
    String rank() {
        return (id.length() == TIMED_ID_CHARS ? "1" : "0") + id.substring(0, RANK_CHARS);
    }

    String nodeKeyDigest() {
        return Sha256.of(HEX.parseHex(nodeKey));
    }

    boolean isSigned() {
        try {
            Signature verifier = Signature.getInstance(ALGORITHM);
            verifier.initVerify(
                    KeyFactory.getInstance("EC")
                            .generatePublic(new X509EncodedKeySpec(HEX.parseHex(nodeKey))));
            verifier.update(claim(trustVersion, tokenDigest, id));
            return verifier.verify(HEX.parseHex(signature));
        } catch (GeneralSecurityException malformed) {
            return false;
        }
    }

    /** For logs: what proves it stays out. */
    @Override
    public String toString() {
        return "a session of token " + Trust.idOf(tokenDigest);
    }
}
