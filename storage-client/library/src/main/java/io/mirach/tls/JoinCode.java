package io.mirach.tls;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32;

/**
 * What a node, gateway or user needs to come into a cluster, once. It is written {@code MJ1-},
 * {@code MG1-} or {@code MU1-}, and then in Base64: the secret, each contact, and a CRC32.
 *
 * @param kind see {@link Role#kind}
 * @param secret 256 bits in hex; the cluster knows its digest
 * @param contacts the digests of some nodes' keys, by their HTTP addresses. The secret is shown to
 *     no other key.
 */
public record JoinCode(String kind, String secret, Map<String, String> contacts) {
    private static final Map<String, String> PREFIXES =
            Map.of("node", "MJ1-", "gateway", "MG1-", "user", "MU1-");
    private static final Map<String, String> COMMANDS =
            Map.of(
                    "node",
                    "mirach node join",
                    "gateway",
                    "mirach gateway join",
                    "user",
                    "mirach login");
    private static final int DIGEST_BYTES = 32;
    private static final HexFormat HEX = HexFormat.of();

    public JoinCode {
        contacts = Collections.unmodifiableMap(new LinkedHashMap<>(contacts));
    }

    /** Fails with INVALID_ARGUMENT. Spaces and line breaks, as mail leaves them, do not count. */
    public static JoinCode parse(String kind, String written) {
        String text = written.replaceAll("[\\s\\h\\uFEFF]", "");
        PREFIXES.forEach(
                (other, prefix) -> {
                    if (!other.equals(kind) && text.startsWith(prefix)) {
                        throw new MirachException(
                                        ErrorCode.INVALID_ARGUMENT,
                                        "this code is for a " + other + ", not a " + kind)
                                .withRemedy(COMMANDS.get(other));
                    }
                });
        try {
            String prefix = PREFIXES.get(kind);
            byte[] bytes = Base64.getUrlDecoder().decode(text.substring(prefix.length()));
            ByteBuffer in = ByteBuffer.wrap(bytes);
            int end = bytes.length - Integer.BYTES;
            if (!text.startsWith(prefix) || in.getInt(end) != checksum(bytes, end)) {
                throw new IllegalArgumentException("wrong checksum");
            }
            String secret = HEX.formatHex(take(in, DIGEST_BYTES));
            Map<String, String> contacts = new LinkedHashMap<>();
            do {
                contacts.put(
                        new String(take(in, in.getShort()), StandardCharsets.UTF_8),
                        HEX.formatHex(take(in, DIGEST_BYTES)));
            } while (in.position() < end);
            return new JoinCode(kind, secret, contacts);
        } catch (IllegalArgumentException
                | IndexOutOfBoundsException
                | BufferUnderflowException
                | NegativeArraySizeException e) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "this is no code, or only a part of one", e)
                    .withRemedy("copy all of it; it begins with " + PREFIXES.get(kind));
        }
    }

    private static byte[] take(ByteBuffer in, int length) {
        byte[] bytes = new byte[length];
        in.get(bytes);
        return bytes;
    }

    private static int checksum(byte[] bytes, int length) {
        CRC32 crc = new CRC32();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }

    public String text() {
        int most =
                DIGEST_BYTES
                        + Integer.BYTES
                        + contacts.keySet().stream()
                                .mapToInt(
                                        address ->
                                                Short.BYTES + 3 * address.length() + DIGEST_BYTES)
                                .sum();
        ByteBuffer out = ByteBuffer.allocate(most).put(HEX.parseHex(secret));
        contacts.forEach(
                (address, key) -> {
                    byte[] name = address.getBytes(StandardCharsets.UTF_8);
                    out.putShort((short) name.length).put(name).put(HEX.parseHex(key));
                });
        out.putInt(checksum(out.array(), out.position()));
        return PREFIXES.get(kind)
                + Base64.getUrlEncoder()
                        .withoutPadding()
                        .encodeToString(Arrays.copyOf(out.array(), out.position()));
    }

    /** What its holder has to run, without the code. */
    public String command() {
        return COMMANDS.get(kind);
    }

    public List<HttpEndpoint> endpoints() {
        return contacts.keySet().stream().map(HttpEndpoint::parse).toList();
    }

    /** For logs: the secret stays out. */
    @Override
    public String toString() {
        return "code of a " + kind + " for " + contacts.keySet();
    }
}
