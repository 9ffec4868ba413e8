package io.mirach.nvme;

import io.mirach.model.ChapSecret;
import io.mirach.model.HostOrder;
import io.mirach.model.HostSecrets;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The controller's side of DH-HMAC-CHAP (NVMe Base Specification 2.0, section 8.13.5). The host
 * sends Negotiate and gets Challenge, then sends Reply and gets Success1. If it has challenged the
 * controller too, it ends with Success2. Used by one thread at a time; a step takes milliseconds.
 */
final class ChapExchange {
    // A message's type and id.
    private static final int NEGOTIATE = 0x00_00;
    private static final int FAILURE2 = 0x00_f0;
    private static final int FAILURE1 = 0x00_f1;
    private static final int CHALLENGE = 0x01_01;
    private static final int REPLY = 0x01_02;
    private static final int SUCCESS1 = 0x01_03;
    private static final int SUCCESS2 = 0x01_04;

    // The explanations of Failure1.
    private static final int FAILED = 1;
    private static final int UNUSABLE_PROTOCOL = 2;
    private static final int NO_SECURE_CHANNEL = 3;
    private static final int UNUSABLE_HASH = 4;
    private static final int UNUSABLE_GROUP = 5;
    private static final int WRONG_PAYLOAD = 6;
    private static final int WRONG_MESSAGE = 7;

    private static final int HEADER_BYTES = 16;
    private static final int DESCRIPTOR_BYTES = 64;
    private static final int MAX_IDS = 30;
    private static final int EXPONENT_BITS = 512;
    private static final SecureRandom RANDOM = new SecureRandom();

    /**
     * What follows from a message of the host.
     *
     * @param message for the host to fetch, on the heap; may be empty
     * @param proven the orders whose secret the host has; empty until the exchange has succeeded
     * @param failure why the connection must end
     */
    record Step(ByteBuf message, List<HostOrder> proven, Optional<String> failure) {}

    private final String host;
    private final String subsystem;
    private final Map<HostOrder, HostSecrets> secrets;

    private int expected = NEGOTIATE;
    private int transaction;
    private int sequence = RANDOM.nextInt();
    private ChapHash hash = ChapHash.SHA256;
    private @Nullable DhGroup group;
    private BigInteger exponent = BigInteger.ZERO;
    private byte[] challenge = new byte[0];
    private List<HostOrder> proven = List.of();

    /**
     * @param secrets of one order; for discovery, of all that the host has
     */
    ChapExchange(String host, String subsystem, Map<HostOrder, HostSecrets> secrets) {
        this.host = host;
        this.subsystem = subsystem;
        this.secrets = secrets;
    }

    Step accept(byte[] bytes) {
        ByteBuf message = Unpooled.wrappedBuffer(bytes);
        if (bytes.length < 8) {
            return malformed();
        }
        int kind = message.getUnsignedShort(0);
        if (kind == NEGOTIATE) {
            transaction = message.getUnsignedShortLE(4);
            return negotiate(message);
        }
        if (kind == FAILURE2) {
            return new Step(
                    Unpooled.EMPTY_BUFFER,
                    List.of(),
                    Optional.of("the host rejects this gateway; check its controller secret"));
        }
        if (kind != expected || message.getUnsignedShortLE(4) != transaction) {
            return fail(WRONG_MESSAGE, "a message is out of order");
        }
        return kind == REPLY ? verify(message) : succeed(Unpooled.EMPTY_BUFFER);
    }

    private Step negotiate(ByteBuf message) {
        if (message.getByte(6) != 0) {
            return fail(NO_SECURE_CHANNEL, "the host asks for TLS");
        }
        int end = 8 + DESCRIPTOR_BYTES * message.getUnsignedByte(7);
        if (message.capacity() < end) {
            return malformed();
        }
        for (int at = 8; at < end; at += DESCRIPTOR_BYTES) {
            if (message.getByte(at) == 1) {
                int hashes = message.getUnsignedByte(at + 2);
                int groups = message.getUnsignedByte(at + 3);
                return hashes > MAX_IDS || groups > MAX_IDS
                        ? malformed()
                        : challenge(
                                message.slice(at + 4, hashes),
                                message.slice(at + 4 + MAX_IDS, groups));
            }
        }
        return fail(UNUSABLE_PROTOCOL, "the host does not offer DH-HMAC-CHAP");
    }

    private static boolean has(ByteBuf ids, int id) {
        return ids.bytesBefore((byte) id) >= 0;
    }

    private Step challenge(ByteBuf hashes, ByteBuf groups) {
        Optional<ChapHash> common =
                Stream.of(ChapHash.values()).filter(each -> has(hashes, each.id)).findFirst();
        if (common.isEmpty()) {
            return fail(UNUSABLE_HASH, "the host offers no known hash function");
        }
        hash = common.get();
        group =
                Stream.of(DhGroup.values())
                        .filter(each -> has(groups, each.id))
                        .findFirst()
                        .orElse(null);
        if (group == null && !has(groups, 0)) {
            return fail(UNUSABLE_GROUP, "the host offers no known DH group");
        }
        // The sequence number 0 is reserved.
        sequence = sequence == -1 ? 1 : sequence + 1;
        challenge = new byte[hash.bytes];
        RANDOM.nextBytes(challenge);
        ByteBuf message =
                header(CHALLENGE).setByte(8, hash.id).setIntLE(12, sequence).writeBytes(challenge);
        if (group != null) {
            exponent = new BigInteger(EXPONENT_BITS, RANDOM).setBit(EXPONENT_BITS);
            message.setByte(9, group.id)
                    .setShortLE(10, group.bytes)
                    .writeBytes(group.power(BigInteger.TWO, exponent));
        }
        return expect(REPLY, message);
    }

    private Step verify(ByteBuf reply) {
        int valueAt = HEADER_BYTES + 2 * hash.bytes;
        if (reply.capacity() < valueAt
                || reply.getByte(6) != hash.bytes
                || reply.capacity() < valueAt + reply.getUnsignedShortLE(10)) {
            return malformed();
        }
        BigInteger value =
                new BigInteger(
                        1, ByteBufUtil.getBytes(reply, valueAt, reply.getUnsignedShortLE(10)));
        UnaryOperator<byte[]> augment = UnaryOperator.identity();
        if (group != null) {
            if (!group.accepts(value)) {
                return malformed();
            }
            byte[] sessionKey = hash.digest(group.power(value, exponent));
            augment = plain -> hash.hmac(sessionKey, plain);
        }
        byte[] asked = augment.apply(challenge);
        byte[] given = ByteBufUtil.getBytes(reply, HEADER_BYTES, hash.bytes);
        Map<HostOrder, HostSecrets> matching = new LinkedHashMap<>(secrets);
        matching.values()
                .removeIf(
                        each ->
                                !MessageDigest.isEqual(
                                        given, response(each.host(), asked, sequence, true)));
        if (matching.isEmpty()) {
            return fail(FAILED, "the host has a wrong secret");
        }
        proven = List.copyOf(matching.keySet());
        if ((reply.getByte(8) & 1) == 0) {
            return succeed(header(SUCCESS1));
        }

        byte[] theirs = ByteBufUtil.getBytes(reply, HEADER_BYTES + hash.bytes, hash.bytes);
        if (Arrays.equals(theirs, challenge)) {
            return fail(FAILED, "the host returns this gateway's own challenge");
        }
        Optional<ChapSecret> own =
                matching.values().stream().flatMap(each -> each.controller().stream()).findFirst();
        if (own.isEmpty()) {
            return fail(FAILED, "the host asks for a controller secret, and its mapping has none");
        }
        byte[] proof = response(own.get(), augment.apply(theirs), reply.getIntLE(12), false);
        return expect(SUCCESS2, header(SUCCESS1).setByte(8, 1).writeBytes(proof));
    }

    private byte[] response(ChapSecret secret, byte[] asked, int number, boolean ofHost) {
        // The last byte says that no secure channel follows.
        byte[] numbers = new byte[7];
        Unpooled.wrappedBuffer(numbers).setIntLE(0, number).setShortLE(4, transaction);
        String names =
                ofHost
                        ? "HostHost" + host + "\0" + subsystem
                        : "Controller" + subsystem + "\0" + host;
        return hash.hmac(
                ChapHash.keyOf(secret, ofHost ? host : subsystem),
                asked,
                numbers,
                names.getBytes(StandardCharsets.UTF_8));
    }

    private ByteBuf header(int kind) {
        return Unpooled.buffer()
                .writeZero(HEADER_BYTES)
                .setShort(0, kind)
                .setShortLE(4, transaction)
                .setByte(6, hash.bytes);
    }

    private Step expect(int next, ByteBuf message) {
        expected = next;
        return new Step(message, List.of(), Optional.empty());
    }

    private Step succeed(ByteBuf message) {
        expected = NEGOTIATE;
        return new Step(message, proven, Optional.empty());
    }

    private Step malformed() {
        return fail(WRONG_PAYLOAD, "a message is malformed");
    }

    private Step fail(int explanation, String why) {
        expected = NEGOTIATE;
        return new Step(
                header(FAILURE1).setByte(6, FAILED).setByte(7, explanation).writerIndex(8),
                List.of(),
                Optional.of(why));
    }
}
