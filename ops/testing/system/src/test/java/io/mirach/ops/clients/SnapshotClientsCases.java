package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Snapshots as an administrator and qemu's tools see them. */
abstract class SnapshotClientsCases {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @TempDir Path folder;
    private Clients clients;
    private String name;

    @ParameterizedTest
    @EnumSource
    void snapshotsAreExportsForEveryTool(Clients chosen) throws Exception {
        RealClient.require("qemu-img", "qemu-io", "nbdinfo");
        clients = chosen;
        name = clients.own("db");
        TestCluster cluster = SharedCluster.get();
        cluster.mirach("volume", "create", name, "--size", "10GiB");
        String volume = cluster.uri(name);
        qemuIo(volume, "write -P 1 0 1M");
        qemuIo(volume, "write -P 2 100M 64k");
        assertThat(cluster.mirach("snapshot", "create", name + "@one"))
                .contains("took snapshot " + name + "@one");
        qemuIo(volume, "write -P 3 0 1M");
        qemuIo(volume, "discard 100M 64k");
        assertThat(cluster.mirach("snapshot", "ls", name)).contains("one", "READY");

        String one = cluster.uri(name + "@one");
        qemuIo(one + " -r", "read -P 1 0 1M");
        qemuIo(one + " -r", "read -P 2 100M 64k");
        qemuIo(volume + " -r", "read -P 3 0 1M");
        qemuIo(volume + " -r", "read -P 0 100M 64k");
        assertThat(clients.command("qemu-img", "map", "--output=json", one).run(LIMIT))
                .contains("\"start\": 0, \"length\": 1048576, \"depth\": 0, \"present\": true")
                .contains(
                        "\"start\": 104857600, \"length\": 65536, \"depth\": 0, \"present\":"
                                + " true");
        Path copy = folder.resolve("one.qcow2");
        clients.command("qemu-img", "convert", "-O", "qcow2", one, copy.toString()).run(LIMIT);
        assertThat(clients.command("qemu-img", "compare", copy.toString(), one).run(LIMIT))
                .contains("Images are identical");
        assertThat(Files.size(copy)).as("holes stay holes").isLessThan(8L << 20);
        assertThat(clients.command("nbdinfo", "--list", volume).run(LIMIT))
                .contains("export=\"" + name + "\"", "export=\"" + name + "@one\"");
        assertThat(clients.command("nbdinfo", one).run(LIMIT)).contains("is_read_only: true");
        assertThat(
                        clients.command("nbdinfo", cluster.uri(name + "@two"))
                                .start()
                                .end(LIMIT)
                                .output())
                .contains("No such file or directory for export: " + name + "@two");
        whatChangedIsToldAndApplied(cluster);
        clonesAndRollback(cluster);
    }

    /** To backup programs as QEMU does it, and to our own export and import. */
    private void whatChangedIsToldAndApplied(TestCluster cluster) {
        assertThat(
                        clients.command("nbdinfo", "--map=qemu:dirty-bitmap:one", cluster.uri(name))
                                .run(LIMIT))
                .containsPattern("\\b0 +1048576 +1 +dirty")
                .containsPattern("104857600 +65536 +1 +dirty")
                .containsPattern("104923136 +\\d+ +0 +clean");
        String options =
                "driver=nbd,server.type=unix,server.path=%s,export=%s,x-dirty-bitmap=%s"
                        .formatted(
                                cluster.dir().resolve("nbd.sock"), name, "qemu:dirty-bitmap:one");
        assertThat(
                        clients.command("qemu-img", "map", "--output=json", "--image-opts", options)
                                .run(LIMIT))
                .contains(
                        "\"start\": 104857600, \"length\": 65536, \"depth\": 0, \"present\": false");

        Path whole = folder.resolve("one.mbk");
        Path increment = folder.resolve("two.mbk");
        cluster.mirach("volume", "export", name + "@one", whole.toString());
        cluster.mirach("snapshot", "create", name + "@two");
        cluster.mirach("volume", "export", name + "@two", increment.toString(), "--from", "one");
        String copy = clients.own("copy");
        cluster.mirach("volume", "import", whole.toString(), copy);
        assertThat(cluster.mirach("volume", "import", increment.toString(), copy))
                .contains("brought volume " + copy + " from one to two of " + name);
        for (String snapshot : List.of("@one", "@two")) {
            assertThat(
                            clients.command(
                                            "qemu-img",
                                            "compare",
                                            cluster.uri(copy + snapshot),
                                            cluster.uri(name + snapshot))
                                    .run(LIMIT))
                    .contains("Images are identical");
        }
    }

    /** The volume has 3 in its first MiB, where its snapshot has 1. */
    private void clonesAndRollback(TestCluster cluster) throws Exception {
        cluster.mirach("volume", "clone", name + "@one", clients.own("clone"), "--size", "20GiB");
        String clone = cluster.uri(clients.own("clone"));
        qemuIo(clone, "read -P 1 0 1M");
        qemuIo(clone, "read -P 0 15G 1M");
        qemuIo(clone, "write -P 4 0 64k");
        qemuIo(clone, "write -P 5 15G 64k");
        cluster.mirach("snapshot", "rollback", name + "@one", "--keep-as", "later");
        String volume = cluster.uri(name);
        qemuIo(volume, "read -P 1 0 1M");
        qemuIo(volume, "write -P 6 0 64k");
        qemuIo(cluster.uri(name + "@later") + " -r", "read -P 3 0 1M");
        qemuIo(cluster.uri(name + "@one") + " -r", "read -P 1 0 1M");

        assertThat(cluster.mirach("volume", "flatten", clients.own("clone"))).contains("no longer");
        assertThat(cluster.mirach("snapshot", "rm", name + "@one", name + "@later"))
                .contains(
                        "deleted snapshot " + name + "@one", "deleted snapshot " + name + "@later");
        qemuIo(volume, "read -P 6 0 64k");
        qemuIo(volume, "read -P 1 64k 960k");
        qemuIo(clone, "read -P 4 0 64k");
        qemuIo(clone, "read -P 1 64k 960k");
        qemuIo(clone, "read -P 2 100M 64k");
        qemuIo(clone, "read -P 5 15G 64k");
        cluster.mirach("volume", "rm", name, "--with-snapshots");
        qemuIo(clone, "read -P 1 64k 960k");
    }

    private void qemuIo(String target, String command) {
        String[] words = target.split(" ");
        Command run =
                words.length == 1
                        ? clients.command("qemu-io", "-f", "raw", "-c", command, words[0])
                        : clients.command(
                                "qemu-io", words[1], "-f", "raw", "-c", command, words[0]);
        assertThat(run.run(LIMIT)).doesNotContain("failed", "error");
    }
}
