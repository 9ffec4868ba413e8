package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.protocol.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** LUKS in the hypervisor, of both kinds in docs/encryption.md. */
abstract class LuksCases {
    private static final Duration LIMIT = Duration.ofMinutes(1);
    private static final String SECRET = "for the eyes of the guest alone;";
    private static final String PLAIN = "this lies on a volume as it is..";
    private static final String PASSPHRASE = "passphrase-of-the-test";
    private static final int TEXT_BYTES = 4 << 20;

    @TempDir Path folder;
    private TestCluster cluster;
    private Clients clients = Clients.INSTALLED;

    /** How QEMU opens a volume. */
    private enum Kind {
        // QEMU 7.2 fails if it cannot time its hash, and SHA-256 in hardware is too quick for that.
        LUKS("luks", "key-secret=key", "iter-time=10,hash-alg=sha512"),
        QCOW2(
                "qcow2",
                "encrypt.key-secret=key",
                "encrypt.format=luks,encrypt.iter-time=10,encrypt.hash-alg=sha512");

        final String driver;
        final String key;
        final String creation;

        Kind(String driver, String key, String creation) {
            this.driver = driver;
            this.key = key;
            this.creation = creation;
        }
    }

    @Test
    void allIsDoneToAVolumeWithoutItsKeyAndItsTextIsNowhere() throws IOException {
        RealClient.require("qemu-img", "qemu-io", "nbdinfo", "grep");
        Files.writeString(folder.resolve("key"), PASSPHRASE);
        Files.writeString(folder.resolve("secret"), SECRET.repeat(TEXT_BYTES / SECRET.length()));
        Files.writeString(folder.resolve("plain"), PLAIN.repeat(TEXT_BYTES / PLAIN.length()));
        cluster = SharedCluster.get();
        cluster.mirach("volume", "create", "plain", "--size", "16MiB");
        Command.of("qemu-io", "-f", "raw", "-c", write("plain", "0 1M"), cluster.uri("plain"))
                .run(LIMIT);
        assertThat(cluster.mirach("volume", "show", "plain"))
                .contains("encryption        no LUKS header");

        fill(Kind.LUKS, "vault");
        assertThat(cluster.mirach("volume", "show", "vault"))
                .contains(
                        "encryption        LUKS1, aes-xts-plain64, UUID "
                                + uuid(Kind.LUKS, "vault"));
        snapshotsClonesAndBackupsOpenWithTheSameKey();
        for (Clients each : Clients.values()) {
            clients = each;
            io(Kind.LUKS, "vault", "read -P 2 29M 64k", write("secret", "0 1M"));
            qcow2GivesSpaceBack(clients.own("thin"));
        }

        searchEverywhere();
    }

    private void fill(Kind kind, String volume) {
        cluster.mirach("volume", "create", volume, "--size", "16MiB");
        qemu(
                "qemu-img",
                "create",
                "-f",
                kind.driver,
                "-o",
                kind.key + "," + kind.creation,
                cluster.uri(volume),
                "8M");
        // Large, small and unaligned writes take different ways to the disks.
        io(
                kind,
                volume,
                write("secret", "0 4M"),
                write("secret", "8k 4k"),
                write("secret", "512 512"));
    }

    private void snapshotsClonesAndBackupsOpenWithTheSameKey() throws IOException {
        cluster.mirach("snapshot", "create", "vault@one");
        io(Kind.LUKS, "vault", "write -P 1 0 64k");
        cluster.mirach("volume", "clone", "vault@one", "twin");
        String backup =
                Files.createDirectory(folder.resolve("backups")).resolve("one.mbk").toString();
        cluster.mirach("volume", "export", "vault@one", backup);
        cluster.mirach("volume", "import", backup, "restored");
        for (String export : List.of("vault@one", "twin", "restored")) {
            Path read = folder.resolve(export + ".raw");
            qemu(
                    "qemu-img",
                    "dd",
                    "--image-opts",
                    "bs=1M",
                    "count=4",
                    "if=" + options(Kind.LUKS, export),
                    "of=" + read);
            assertThat(read).hasSameBinaryContentAs(folder.resolve("secret"));
        }
        assertThat(cluster.mirach("volume", "show", "twin")).contains(uuid(Kind.LUKS, "vault"));

        cluster.mirach("volume", "resize", "vault", "32MiB");
        io(Kind.LUKS, "vault", "write -P 2 29M 64k", "read -P 2 29M 64k", "read -P 1 0 64k");
    }

    private void qcow2GivesSpaceBack(String volume) throws IOException {
        fill(Kind.QCOW2, volume);
        JsonNode thin = json(cluster.mirach("volume", "show", volume, "-o", "json"));
        assertThat(thin.get("name").asText()).isEqualTo(volume);
        assertThat(thin.at("/encryption/luks/inQcow2").asBoolean()).isTrue();
        assertThat(thin.at("/encryption/luks/uuid").asText()).isEqualTo(uuid(Kind.QCOW2, volume));
        long before = storedBytes(volume);
        io(Kind.QCOW2, volume, "discard 1M 3M");
        assertThat(before - storedBytes(volume)).isEqualTo(3 << 20);
    }

    private long storedBytes(String volume) throws IOException {
        return json(Command.of("nbdinfo", "--map", "--totals", "--json", cluster.uri(volume))
                        .run(LIMIT))
                .at("/0/size")
                .asLong();
    }

    private void searchEverywhere() throws IOException {
        // The gateway forgets the name of a volume that it does not serve.
        cluster.mirach("attach", "vault");
        Path dumps = Files.createDirectory(folder.resolve("dumps"));
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        for (long pid : cluster.pids()) {
            Command.of(
                            jcmd,
                            "" + pid,
                            "GC.heap_dump",
                            "-all",
                            dumps.resolve(pid + ".hprof").toString())
                    .run(LIMIT);
        }
        // What is there is found.
        assertThat(filesWith(List.of("vault"), dumps)).hasSize(4);
        for (int node = 1; node <= 3; node++) {
            assertThat(filesWith(List.of(PLAIN), cluster.dir().resolve("node-" + node)))
                    .isNotEmpty();
        }
        for (Path place : List.of(cluster.dir(), dumps, folder.resolve("backups"))) {
            assertThat(filesWith(List.of(SECRET, PASSPHRASE), place)).isEmpty();
        }
    }

    /**
     * A new leader renames its group's open segment. A search that has missed it does not count.
     */
    private static List<String> filesWith(List<String> texts, Path place) {
        // Without -z, long runs of zeroes are lines that grep keeps in memory.
        Command search =
                Command.of("grep", "-rlazF", "-e", String.join("\n", texts), place.toString())
                        .env("LC_ALL", "C");
        Command.Result found =
                await().atMost(LIMIT)
                        .until(
                                () -> search.start().end(LIMIT),
                                result -> !result.output().contains("No such file or directory"));
        assertThat(found.exitCode()).as(found.output()).isIn(0, 1);
        return found.output().lines().toList();
    }

    private String uuid(Kind kind, String volume) throws IOException {
        return json(qemu(
                        "qemu-img", "info", "--output=json", "--image-opts", options(kind, volume)))
                .findValue("uuid")
                .asText();
    }

    private static JsonNode json(String text) throws IOException {
        return Json.mapper().readTree(text);
    }

    private String write(String file, String range) {
        return "write -s " + folder.resolve(file) + " " + range;
    }

    private String options(Kind kind, String export) {
        return "driver=%s,%s,file.driver=nbd,file.server.type=unix,file.server.path=%s,file.export=%s"
                .formatted(kind.driver, kind.key, cluster.dir().resolve("nbd.sock"), export);
    }

    private void io(Kind kind, String volume, String... commands) {
        List<String> words =
                new ArrayList<>(
                        List.of("qemu-io", "-d", "unmap", "--image-opts", options(kind, volume)));
        Stream.of(commands).forEach(command -> words.addAll(List.of("-c", command)));
        assertThat(qemu(words.toArray(String[]::new))).doesNotContain("failed");
    }

    private String qemu(String... words) {
        List<String> all = new ArrayList<>(List.of(words));
        all.addAll(
                words[0].equals("qemu-img") ? 2 : 1,
                List.of("--object", "secret,id=key,file=" + folder.resolve("key")));
        return clients.command(all).run(LIMIT);
    }
}
