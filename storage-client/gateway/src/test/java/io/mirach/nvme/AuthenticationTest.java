package io.mirach.nvme;

import static io.mirach.model.Attachment.Mode.READ_WRITE;
import static io.mirach.nvme.HostPdus.entry;
import static io.mirach.nvme.OneSubsystem.HOST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.ChapSecret;
import io.mirach.model.HostOrder;
import io.mirach.model.HostSecrets;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Who is admitted, and what discovery shows. NvmeAuthentication checks the arithmetic against
 * Linux.
 */
@Tag("slow")
class AuthenticationTest {
    private static final String PLAIN = "nvme+plain://127.0.0.1:0";
    private static final HostOrder OPEN = OneSubsystem.order(READ_WRITE, "127.0.0.1");
    private static final String NQN = OPEN.subsystemNqn();
    private static final ChapSecret RIGHT = ChapSecret.random();
    private static final ChapSecret OTHER = ChapSecret.random();

    private final OneSubsystem target = secured(Duration.ofMinutes(1), false);

    private static OneSubsystem secured(Duration patience, boolean required) {
        OneSubsystem made = new OneSubsystem(READ_WRITE, PLAIN, patience, 99, required, true);
        made.secretsByVersion.put(1L, new HostSecrets(RIGHT, Optional.empty()));
        made.secretsByVersion.put(2L, new HostSecrets(OTHER, Optional.empty()));
        made.subsystem.follow(OPEN.withSecrets(1), OneSubsystem.SIZE_BYTES);
        return made;
    }

    @AfterEach
    void end() {
        target.close();
    }

    private static byte[] part(ByteBuffer whole, int index, int length) {
        byte[] part = new byte[length];
        whole.get(index, part);
        return part;
    }

    private static ByteBuffer exchange(RawHost host, ByteBuffer message) {
        int bytes = message.capacity();
        host.send(
                host.pdus.command(
                        entry(0x7f, 1, 5, bytes, 0xe9010100, bytes), part(message, 0, bytes)));
        assertThat(host.answer().status()).isZero();
        return host.call(entry(0x7f, 2, 6, 4096, 0xe9010100, 4096)).page();
    }

    private static ByteBuffer negotiate(RawHost host, int group) {
        return exchange(
                host,
                HostPdus.bytes(72).put(7, new byte[] {1, 1, 0, 1, 1, 1}).put(42, (byte) group));
    }

    private static ByteBuffer reply(ByteBuffer challenge, String subsystem, ChapSecret secret) {
        byte[] response =
                ChapHash.SHA256.hmac(
                        secret.key(),
                        part(challenge, 16, 32),
                        part(challenge, 12, 4),
                        ("\0\0\0HostHost" + HOST + "\0" + subsystem)
                                .getBytes(StandardCharsets.UTF_8));
        return HostPdus.bytes(80 + 256).put(new byte[] {1, 2, 0, 0, 0, 0, 32}).put(16, response);
    }

    private static boolean proves(RawHost host, String subsystem, ChapSecret secret) {
        return exchange(host, reply(negotiate(host, 0), subsystem, secret)).get(1) == 3;
    }

    private static int enable(RawHost admin) {
        return admin.call(entry(0x7f, 1, 0, 0, 0, 0x14, 0x46_0001)).status();
    }

    private RawHost challenged(int queue, int controller) {
        RawHost host = target.connecting(queue, controller, false);
        assertThat(host.answer().result() >> 16).isEqualTo(2);
        return host;
    }

    @Test
    void connectionsWithoutTheSecretLeaveTheHostAlone() {
        target.attach();
        RawHost admin = target.connecting(0, 0xffff, false);
        int controller = (int) admin.answer().result() & 0xffff;
        assertThat(proves(admin, NQN, RIGHT)).isTrue();
        assertThat(enable(admin)).isZero();
        for (int queue = 0; queue < 2; queue++) {
            RawHost missing = challenged(queue, queue == 0 ? 0xffff : controller);
            missing.sendWrite(1, 0, OneSubsystem.filled(512, 7));
            assertThat(missing.answer().status()).isEqualTo(0x191);
            missing.awaitEnd();
            RawHost wrong = challenged(queue, queue == 0 ? 0xffff : controller);
            assertThat(proves(wrong, NQN, OTHER)).isFalse();
            wrong.awaitEnd();
        }
        RawHost io = challenged(1, controller);
        assertThat(proves(io, NQN, RIGHT)).isTrue();

        ByteBuffer again = negotiate(io, 0);
        assertThat(io.call(HostPdus.io(0x02, 3, 0, 512)).data()).isEqualTo(new byte[512]);
        assertThat(exchange(io, reply(again, NQN, RIGHT)).get(1)).isEqualTo((byte) 3);
        assertThat(proves(admin, NQN, OTHER)).isFalse();
        io.awaitEnd();
    }

    @Test
    void aNewSecretEndsWhatRestsOnTheOldOne() {
        RawHost admin = challenged(0, 0xffff);
        assertThat(proves(admin, NQN, RIGHT)).isTrue();
        RawHost late = challenged(0, 0xffff);
        target.subsystem.follow(OPEN.withSecrets(2), OneSubsystem.SIZE_BYTES);
        admin.awaitEnd();
        assertThatThrownBy(() -> proves(late, NQN, RIGHT)).isInstanceOf(UncheckedIOException.class);
        assertThat(proves(challenged(0, 0xffff), NQN, OTHER)).isTrue();
    }

    @Test
    void badMessagesAreExplained() {
        assertThat(negotiate(challenged(0, 0xffff), 9).get(7)).isEqualTo((byte) 5);
        assertThat(exchange(challenged(0, 0xffff), HostPdus.bytes(3)).get(7)).isEqualTo((byte) 6);
        RawHost early = challenged(0, 0xffff);
        negotiate(early, 0);
        assertThat(exchange(early, HostPdus.bytes(16).put(new byte[] {1, 4})).get(7))
                .isEqualTo((byte) 7);
        RawHost weak = challenged(0, 0xffff);
        ByteBuffer one =
                reply(negotiate(weak, 1), NQN, RIGHT).putShort(10, (short) 256).put(335, (byte) 1);
        assertThat(exchange(weak, one).get(7)).isEqualTo((byte) 6);
        assertThat(target.subsystem.isConnected()).isFalse();
        assertThat(target.takeovers).isEmpty();
    }

    @Test
    void withoutItsSecretsAGatewayRefusesNothingForGood() {
        target.secretsByVersion.clear();
        target.connecting(0, 0xffff, false).awaitEnd();
    }

    @Test
    void anUnfinishedAuthenticationEnds() {
        try (OneSubsystem hasty = secured(Duration.ofSeconds(2), false)) {
            RawHost host = hasty.connecting(0, 0xffff, false);
            host.answer();
            host.awaitEnd();
        }
    }

    @Test
    void aGatewayCanRequireSecrets() {
        try (OneSubsystem strict = secured(Duration.ofMinutes(1), true)) {
            assertThat(strict.connecting(0, 0xffff, false).answer().status()).isZero();
            strict.subsystem.follow(OPEN, OneSubsystem.SIZE_BYTES);
            assertThat(strict.connecting(0, 0xffff, false).answer().status()).isEqualTo(0x184);
        }
    }

    private String offer(String host, String address, Optional<Long> secrets) {
        HostOrder order =
                new HostOrder(
                        OPEN.volume(),
                        host,
                        READ_WRITE,
                        new UUID(2, target.others.size()),
                        OPEN.paths(),
                        List.of(address),
                        Optional.empty(),
                        secrets);
        target.others.add(new Subsystem(target.subsystem.names(), order, 4096, target));
        return order.subsystemNqn();
    }

    private RawHost discovering(String name) {
        RawHost host = target.open(false).initialize();
        host.sendConnect(0, 0xffff, DiscoveryQueue.NQN, name, 0);
        assertThat(host.answer().status()).isZero();
        return host;
    }

    private static List<String> listedTo(RawHost host) {
        return listedTo(host, 7);
    }

    private static List<String> listedTo(RawHost host, int entries) {
        assertThat(enable(host)).isZero();
        ByteBuffer log = host.call(HostPdus.log(0x70, 2, 1024 * (1 + entries))).page();
        return IntStream.rangeClosed(1, log.getInt(8))
                .mapToObj(
                        n ->
                                new String(part(log, 1024 * n + 256, 256), StandardCharsets.UTF_8)
                                        .trim())
                .toList();
    }

    @Test
    void discoveryGoesByNameAddressAndSecret() {
        String open = offer(HOST, "127.0.0.1", Optional.empty());
        String foreign = offer("nqn.other", "127.0.0.1", Optional.empty());
        offer(HOST, "192.0.2.1", Optional.of(1L));
        offer(HOST, "127.0.0.1", Optional.of(2L));

        assertThat(enable(discovering(HOST))).isEqualTo(0x191);
        RawHost host = discovering(HOST);
        assertThat(proves(host, DiscoveryQueue.NQN, RIGHT)).isTrue();
        assertThat(listedTo(host)).containsExactly(NQN, open);
        assertThat(listedTo(discovering("nqn.other"))).containsExactly(foreign);
        assertThat(listedTo(discovering("nqn.unknown"))).isEmpty();
    }

    /** SPDK does so, whatever limit is announced. */
    @ParameterizedTest
    @ValueSource(ints = {16, 1100})
    void theWholeDiscoveryLogCanBeReadAtOnce(int mappings) {
        List<String> offered =
                Stream.generate(() -> offer("nqn.other", "127.0.0.1", Optional.empty()))
                        .limit(mappings)
                        .toList();
        RawHost host = discovering("nqn.other");

        assertThat(listedTo(host, mappings)).isEqualTo(offered);
        // By a count from before mappings were removed.
        assertThat(listedTo(host, mappings + 9)).isEqualTo(offered);
    }

    @Test
    void aHostThatStaysIsToldOfANewOrderWithItsSecret() {
        RawHost host = discovering(HOST);
        assertThat(proves(host, DiscoveryQueue.NQN, RIGHT)).isTrue();
        assertThat(listedTo(host)).containsExactly(NQN);
        assertThat(host.call(entry(0x09, 3, 0, 0, 0x0b, 1 << 31)).status()).isZero();
        host.send(entry(0x0c, 31, 0, 0));

        target.secretsByVersion.put(3L, new HostSecrets(RIGHT, Optional.empty()));
        String added = offer(HOST, "127.0.0.1", Optional.of(3L));
        offer(HOST, "127.0.0.1", Optional.of(2L));

        assertThat(host.call(entry(0x18, 4, 0, 0)).id()).isEqualTo(4);
        assertThat(host.answer().result()).isEqualTo(0x70_f0_02);
        assertThat(listedTo(host)).containsExactly(NQN, added);
    }

    @Test
    void discoveryWithoutAuthenticationGivesNoAccess() {
        try (OneSubsystem lenient =
                new OneSubsystem(READ_WRITE, PLAIN, Duration.ofMinutes(1), 99, true, false)) {
            lenient.secretsByVersion.putAll(target.secretsByVersion);
            lenient.subsystem.follow(OPEN.withSecrets(1), OneSubsystem.SIZE_BYTES);
            RawHost host = lenient.open(false).initialize();
            host.sendConnect(0, 0xffff, DiscoveryQueue.NQN, HOST, 0);
            host.answer();
            assertThat(listedTo(host)).containsExactly(NQN);

            RawHost admin = lenient.connecting(0, 0xffff, false);
            admin.answer();
            assertThat(enable(admin)).isEqualTo(0x191);
        }
    }

    @Test
    void thePrimesEndAsInTheRfc() {
        assertThat(Stream.of(DhGroup.values()).map(group -> group.prime.shiftRight(64).longValue()))
                .containsExactly(
                        0x886B423861285C97L,
                        0x25E41D2B66C62E37L,
                        0xC68A007E5E655F6AL,
                        0xA40E329CD0E40E65L,
                        0xD68C8BB7C5C6424CL);
    }

    @Test
    void aMistypedSecretIsRefusedAndNotQuoted() {
        assertThatThrownBy(() -> new ChapSecret("DHHC-1:00:" + "A".repeat(48) + ":"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageNotContaining("AAA");
    }
}
