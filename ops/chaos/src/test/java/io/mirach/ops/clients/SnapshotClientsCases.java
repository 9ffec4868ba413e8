package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Snapshots as an administrator and qemu's tools see them. */
abstract class SnapshotClientsCases {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @TempDir Path folder;

    @Test
    void snapshotsAreExportsForEveryTool() throws Exception {
        RealClient.require("qemu-img", "qemu-io", "nbdinfo");
        DevCluster cluster = SharedCluster.get();
        String volume = cluster.uri("demo");
        qemuIo(volume, "write -P 1 0 1M");
        qemuIo(volume, "write -P 2 100M 64k");
        assertThat(cluster.mirach("snapshot", "create", "demo@one"))
                .contains("took snapshot demo@one");
        qemuIo(volume, "write -P 3 0 1M");
        qemuIo(volume, "discard 100M 64k");
        assertThat(cluster.mirach("snapshot", "ls", "demo")).contains("one", "READY");

        String one = cluster.uri("demo@one");
        qemuIo(one + " -r", "read -P 1 0 1M");
        qemuIo(one + " -r", "read -P 2 100M 64k");
        qemuIo(volume + " -r", "read -P 3 0 1M");
        qemuIo(volume + " -r", "read -P 0 100M 64k");
        assertThat(Command.of("qemu-img", "map", "--output=json", one).run(LIMIT))
                .contains("\"start\": 0, \"length\": 1048576, \"depth\": 0, \"present\": true")
                .contains(
                        "\"start\": 104857600, \"length\": 65536, \"depth\": 0, \"present\":"
                                + " true");
        Path copy = folder.resolve("one.qcow2");
        Command.of("qemu-img", "convert", "-O", "qcow2", one, copy.toString()).run(LIMIT);
        assertThat(Command.of("qemu-img", "compare", copy.toString(), one).run(LIMIT))
                .contains("Images are identical");
        assertThat(Files.size(copy)).as("holes stay holes").isLessThan(8L << 20);
        assertThat(Command.of("nbdinfo", "--list", volume).run(LIMIT))
                .contains("export=\"demo\"", "export=\"demo@one\"");
        assertThat(Command.of("nbdinfo", one).run(LIMIT)).contains("is_read_only: true");
        assertThat(Command.of("nbdinfo", cluster.uri("demo@two")).start().end(LIMIT).output())
                .contains("No such file or directory for export: demo@two");
        whatChangedIsToldAndApplied(cluster);
        clonesAndRollback(cluster);
    }

    /** To backup programs as QEMU does it, and to our own export and import. */
    private void whatChangedIsToldAndApplied(DevCluster cluster) {
        assertThat(
                        Command.of("nbdinfo", "--map=qemu:dirty-bitmap:one", cluster.uri("demo"))
                                .run(LIMIT))
                .containsPattern("\\b0 +1048576 +1 +dirty")
                .containsPattern("104857600 +65536 +1 +dirty")
                .containsPattern("104923136 +\\d+ +0 +clean");
        String options =
                "driver=nbd,server.type=unix,server.path=%s,export=demo,x-dirty-bitmap=%s"
                        .formatted(cluster.dir().resolve("nbd.sock"), "qemu:dirty-bitmap:one");
        assertThat(
                        Command.of("qemu-img", "map", "--output=json", "--image-opts", options)
                                .run(LIMIT))
                .contains(
                        "\"start\": 104857600, \"length\": 65536, \"depth\": 0, \"present\": false");

        Path whole = folder.resolve("one.mbk");
        Path increment = folder.resolve("two.mbk");
        cluster.mirach("volume", "export", "demo@one", whole.toString());
        cluster.mirach("snapshot", "create", "demo@two");
        cluster.mirach("volume", "export", "demo@two", increment.toString(), "--from", "one");
        cluster.mirach("volume", "import", whole.toString(), "copy");
        assertThat(cluster.mirach("volume", "import", increment.toString(), "copy"))
                .contains("brought volume copy from one to two of demo");
        for (String snapshot : List.of("@one", "@two")) {
            assertThat(
                            Command.of(
                                            "qemu-img",
                                            "compare",
                                            cluster.uri("copy" + snapshot),
                                            cluster.uri("demo" + snapshot))
                                    .run(LIMIT))
                    .contains("Images are identical");
        }
    }

    /** The volume has 3 in its first MiB, where its snapshot has 1. */
    private void clonesAndRollback(DevCluster cluster) throws Exception {
        cluster.mirach("volume", "clone", "demo@one", "clone", "--size", "20GiB");
        String clone = cluster.uri("clone");
        qemuIo(clone, "read -P 1 0 1M");
        qemuIo(clone, "read -P 0 15G 1M");
        qemuIo(clone, "write -P 4 0 64k");
        qemuIo(clone, "write -P 5 15G 64k");
        cluster.mirach("snapshot", "rollback", "demo@one", "--keep-as", "later");
        String volume = cluster.uri("demo");
        qemuIo(volume, "read -P 1 0 1M");
        qemuIo(volume, "write -P 6 0 64k");
        qemuIo(cluster.uri("demo@later") + " -r", "read -P 3 0 1M");
        qemuIo(cluster.uri("demo@one") + " -r", "read -P 1 0 1M");

        assertThat(cluster.mirach("volume", "flatten", "clone")).contains("no longer");
        assertThat(cluster.mirach("snapshot", "rm", "demo@one", "demo@later"))
                .contains("deleted snapshot demo@one", "deleted snapshot demo@later");
        qemuIo(volume, "read -P 6 0 64k");
        qemuIo(volume, "read -P 1 64k 960k");
        qemuIo(clone, "read -P 4 0 64k");
        qemuIo(clone, "read -P 1 64k 960k");
        qemuIo(clone, "read -P 2 100M 64k");
        qemuIo(clone, "read -P 5 15G 64k");
        cluster.mirach("volume", "rm", "demo", "--with-snapshots");
        qemuIo(clone, "read -P 1 64k 960k");
    }

    private static void qemuIo(String target, String command) {
        String[] words = target.split(" ");
        Command run =
                words.length == 1
                        ? Command.of("qemu-io", "-f", "raw", "-c", command, words[0])
                        : Command.of("qemu-io", words[1], "-f", "raw", "-c", command, words[0]);
        assertThat(run.run(LIMIT)).doesNotContain("failed", "error");
    }
}
