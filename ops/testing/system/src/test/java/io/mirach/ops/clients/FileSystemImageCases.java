package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * An ext4 image full of a Debian package's files goes into volumes and back, by the clients that
 * people use.
 */
abstract class FileSystemImageCases {
    private static final Duration LIMIT = Duration.ofMinutes(3);

    @TempDir static Path work;
    private static TestCluster cluster;
    private static Path image;

    @BeforeAll
    static void start() {
        RealClient.require("nbdinfo", "nbdcopy", "qemu-img", "qemu-io", "mkfs.ext4", "e2fsck");
        image = work.resolve("fs.img");
        Path tree = work.resolve("tree");
        // With some translations it is more than the 16 MiB that an import has in flight.
        Command.of(
                        "sh",
                        "-c",
                        "mkdir -p \"$0\" && dpkg -L e2fsprogs coreutils | while read -r f; do"
                                + " if [ -f \"$f\" ]; then echo \"$f\"; fi; done"
                                + " | grep -v '/locale/[j-z]' | xargs -d '\\n' cp -L --parents -t \"$0\"",
                        tree.toString())
                .run(LIMIT);
        Command.of("mkfs.ext4", "-q", "-d", tree.toString(), image.toString(), "64M").run(LIMIT);
        cluster = SharedCluster.get();
    }

    @ParameterizedTest
    @EnumSource
    void nbdinfoAndQemuImgDescribeTheVolume(Clients clients) {
        assertThat(clients.command("nbdinfo", cluster.uri("demo")).run(LIMIT))
                .contains("export-size: 10737418240")
                .contains("can_multi_conn: true");
        assertThat(clients.command("nbdinfo", "--list", cluster.tcpUri("")).run(LIMIT))
                .contains("demo");
        assertThat(clients.command("qemu-img", "info", cluster.tcpUri("demo")).run(LIMIT))
                .contains("10 GiB");
    }

    @ParameterizedTest
    @EnumSource
    void aVolumeNeverWrittenIsOneHole(Clients clients) {
        cluster.mirach("volume", "create", clients.own("untouched"), "--size", "64GiB");
        assertThat(
                        clients.command(
                                        "nbdinfo",
                                        "--map",
                                        "--totals",
                                        cluster.uri(clients.own("untouched")))
                                .run(LIMIT))
                .contains("68719476736 100.0%   3 hole,zero");
    }

    @Test
    void anImageIsImportedAndExportedEqualAndSparse() throws IOException {
        assertThat(cluster.mirach("volume", "import", image.toString(), "imported"))
                .contains("imported", "64 MiB");
        Path back = work.resolve("imported.img");
        cluster.mirach("volume", "export", "imported", back.toString());
        assertThat(Files.mismatch(image, back)).isEqualTo(-1);
        assertThat(blocks(back)).isLessThan(Files.size(image) / 512 * 9 / 10);
        assertRefused("CONFLICT", "volume", "export", "imported", back.toString());
        assertRefused("VOLUME_EXISTS", "volume", "import", image.toString(), "imported");
    }

    private static long blocks(Path file) {
        return Long.parseLong(Command.of("stat", "-c", "%b", file.toString()).run(LIMIT).strip());
    }

    private static void assertRefused(String code, String... words) {
        Command.Result result = cluster.attempt(words);
        assertThat(result.exitCode()).as(result.output()).isNotZero();
        assertThat(result.output()).contains("error: " + code).doesNotContain("\tat ");
    }

    @ParameterizedTest
    @EnumSource
    void anImageOfAnotherFormatIsImportedAndExportedByQemuImg(Clients clients) {
        Path qcow2 = work.resolve(clients.own("fs.qcow2"));
        clients.command("qemu-img", "convert", "-O", "qcow2", image.toString(), qcow2.toString())
                .run(LIMIT);
        String golden = clients.own("golden");
        String path = clients.path();
        cluster.command("volume", "import", qcow2.toString(), golden, "--size", "96MiB")
                .env("PATH", path)
                .run(LIMIT);
        Path back = work.resolve(clients.own("golden.qcow2"));
        cluster.command("volume", "export", golden, back.toString()).env("PATH", path).run(LIMIT);
        // The longer one is zero behind the end of the shorter.
        assertThat(
                        clients.command("qemu-img", "compare", image.toString(), back.toString())
                                .run(LIMIT))
                .contains("Images are identical");

        Path disguised = work.resolve("disguised.img");
        Command.of("cp", qcow2.toString(), disguised.toString()).run(LIMIT);
        assertRefused("INVALID_ARGUMENT", "volume", "import", disguised.toString(), "disguised");
        Path overlay = work.resolve("overlay.qcow2");
        clients.command(
                        "qemu-img",
                        "create",
                        "-q",
                        "-f",
                        "qcow2",
                        "-F",
                        "raw",
                        "-b",
                        "/etc/passwd",
                        overlay.toString())
                .run(LIMIT);
        assertRefused("INVALID_ARGUMENT", "volume", "import", overlay.toString(), "overlay");
    }

    @Test
    void streamsAreImportedAndExported() {
        String mirach = TestCluster.projectDir().resolve("ops/bin/mirach").toString();
        Command.of(
                        "sh",
                        "-c",
                        "cat \"$1\" | \"$0\" volume import - streamed --size 64MiB"
                                + " && \"$0\" volume export streamed - | cmp - \"$1\"",
                        mirach,
                        image.toString())
                .env("MIRACH_ENDPOINT", cluster.endpoints())
                .run(LIMIT);
        // What does not fit leaves no volume behind.
        Command.Result tooLarge =
                Command.of(
                                "sh",
                                "-c",
                                "cat \"$1\" | \"$0\" volume import - small --size 4MiB",
                                mirach,
                                image.toString())
                        .env("MIRACH_ENDPOINT", cluster.endpoints())
                        .start()
                        .end(LIMIT);
        assertThat(tooLarge.output()).contains("error: OUT_OF_RANGE");
        assertThat(cluster.mirach("volume", "ls")).doesNotContain("small").contains("streamed");
    }

    @ParameterizedTest
    @EnumSource
    void anImageCopiedInByNbdcopyComesBackEqualAndSparse(Clients clients) throws IOException {
        String size = Long.toString(Files.size(image));
        cluster.mirach("volume", "create", clients.own("copied"), "--size", size);
        clients.command("nbdcopy", image.toString(), cluster.uri(clients.own("copied"))).run(LIMIT);

        Path back = work.resolve(clients.own("copied.img"));
        clients.command("nbdcopy", cluster.uri(clients.own("copied")), back.toString()).run(LIMIT);
        assertThat(Files.mismatch(image, back)).isEqualTo(-1);
        Command.of("e2fsck", "-fn", back.toString()).run(LIMIT);
        assertThat(
                        clients.command("nbdinfo", "--map", cluster.tcpUri(clients.own("copied")))
                                .run(LIMIT))
                .contains("hole,zero")
                .contains("data");
    }

    @ParameterizedTest
    @EnumSource
    void anImageConvertedInByQemuImgComesBackEqualAndItsHolesAreHoles(Clients clients)
            throws IOException {
        String size = Long.toString(Files.size(image));
        cluster.mirach("volume", "create", clients.own("converted"), "--size", size);
        String uri = cluster.uri(clients.own("converted"));
        clients.command(
                        "qemu-img",
                        "convert",
                        "-n",
                        "-f",
                        "raw",
                        "-O",
                        "raw",
                        image.toString(),
                        uri)
                .run(LIMIT);

        Path back = work.resolve(clients.own("converted.img"));
        clients.command("qemu-img", "convert", "-f", "raw", "-O", "raw", uri, back.toString())
                .run(LIMIT);
        assertThat(Files.mismatch(image, back)).isEqualTo(-1);
        assertThat(
                        clients.command("qemu-img", "compare", "-f", "raw", image.toString(), uri)
                                .run(LIMIT))
                .contains("Images are identical");
        // What was never written takes no space: no more is allocated than the image has data.
        String du = Command.of("du", "--block-size=1", image.toString()).run(LIMIT);
        long stored = Long.parseLong(du.split("\\s+")[0]);
        assertThat(allocatedBytes(clients, uri)).isPositive().isLessThanOrEqualTo(stored);
    }

    @ParameterizedTest
    @EnumSource
    void longRangesAreZeroedAndDiscarded(Clients clients) {
        String volume = clients.own("zeroed");
        cluster.mirach("volume", "create", volume, "--size", "6GiB");
        String uri = cluster.uri(volume);
        // The newest QEMU sends each of these as one request. The first one stores its zeroes.
        qemuIo(clients, uri, "write -P 1 0 1M", "write -P 1 40M 1M", "write -z 512 40M");
        qemuIo(clients, uri, "read -P 1 0 512", "read -P 0 512 40M", "read -P 1 41943552 512");
        assertThat(allocatedBytes(clients, uri)).isEqualTo(41 << 20);
        qemuIo(clients, uri, "write -P 2 3G 1M", "write -P 2 5G 1M", "write -z -u 4k 2047M");
        assertThat(allocatedBytes(clients, uri)).isEqualTo(4096 + (2 << 20));
        qemuIo(clients, uri, "discard 2G 2047M", "read -P 0 3G 1M", "read -P 2 5G 1M");
        assertThat(allocatedBytes(clients, uri)).isEqualTo(4096 + (1 << 20));
    }

    private static void qemuIo(Clients clients, String uri, String... commands) {
        List<String> words = new ArrayList<>(List.of("qemu-io", "-f", "raw", "-d", "unmap", uri));
        Stream.of(commands).forEach(command -> words.addAll(List.of("-c", command)));
        assertThat(clients.command(words).run(LIMIT)).doesNotContain("failed");
    }

    private static long allocatedBytes(Clients clients, String uri) {
        return clients.command("nbdinfo", "--map", "--totals", uri)
                .run(LIMIT)
                .lines()
                .map(String::strip)
                .filter(line -> line.endsWith("data"))
                .mapToLong(line -> Long.parseLong(line.split("\\s+")[0]))
                .sum();
    }
}
