package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.ops.chaos.cluster.Gateway;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.regex.MatchResult;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A guest that writes and checks all the time moves from one QEMU to another, whose disks are the
 * same volume behind two gateways. It holds LUKS.
 */
abstract class LiveMigrationCases {
    private static final Duration SOON = Duration.ofMinutes(1);
    private static final String KEY = "secret,id=key,data=passphrase";

    @TempDir Path work;

    @Test
    void aGuestMovesWithItsDiskAndItsFormerSelfIsFenced() throws Exception {
        GuestImage image = GuestImage.pack(work);
        TestCluster cluster = SharedCluster.get();
        try (Gateway first = cluster.startGateway("host7");
                Gateway second = cluster.startGateway("host8")) {
            cluster.mirach("volume", "create", "guest", "--size", "64MiB");
            cluster.mirach("attach", "guest", "--gateway", "host7");
            Command.of(
                            "qemu-img",
                            "create",
                            "--object",
                            KEY,
                            "-f",
                            "luks",
                            "-o",
                            "key-secret=key,iter-time=10,hash-alg=sha512",
                            first.uriText("guest"),
                            "1M")
                    .run(SOON);
            try (QemuGuest source =
                    new QemuGuest(work, "source", image, "churn", disk(first), "-object", KEY)) {
                source.awaitRoundAfter(20);
                cluster.mirach("attach", "guest", "--gateway", "host8", "--migrate");
                String way = "unix:" + work.resolve("migration");
                try (QemuGuest target =
                        new QemuGuest(
                                work,
                                "target",
                                image,
                                "churn",
                                disk(second),
                                "-object",
                                KEY,
                                "-incoming",
                                way)) {
                    long before = source.lastRound();
                    source.control("migrate", Map.of("uri", way));
                    source.awaitStatus("postmigrate");
                    target.awaitStatus("running");
                    target.awaitRoundAfter(before);
                    target.awaitRoundAfter(target.lastRound() + 1);

                    assertThatTheFormerSelfCannotWrite(source);
                    cluster.mirach("detach", "guest", "--gateway", "host7");
                    target.awaitRoundAfter(target.lastRound() + 5);
                    target.say("stop");
                    MatchResult end = target.awaitEnd(QemuGuest.ALL_HOLDS);
                    assertThat(Long.parseLong(end.group(1))).isGreaterThan(before + 5);
                    assertThat(Integer.parseInt(end.group(2))).isGreaterThan(20);
                }
            }
            assertThat(first.isAlive()).isTrue();
            assertThat(second.isAlive()).isTrue();
        }
    }

    /** As a migration tool that got it wrong would: the guest runs twice. */
    private static void assertThatTheFormerSelfCannotWrite(QemuGuest source) throws IOException {
        source.control("cont", Map.of());
        source.awaitStatus("io-error");
        assertThat(source.events("BLOCK_IO_ERROR"))
                .isNotEmpty()
                .allSatisfy(e -> assertThat(e.at("/data/action").asText()).isEqualTo("stop"));
    }

    private static String disk(Gateway gateway) {
        return "driver=luks,key-secret=key,file.driver=nbd,file.server.type=unix,file.server.path="
                + gateway.uri("guest").socket().orElseThrow()
                + ",file.export=guest";
    }
}
