package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.PgView;
import io.mirach.admin.ReservationsView;
import io.mirach.admin.ReservationsView.RegistrantView;
import io.mirach.admin.VolumeView;
import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCli;
import io.mirach.client.MirachClient;
import io.mirach.key.KeyWrapper;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Reservations;
import io.mirach.model.VolumeKey;
import io.mirach.model.VolumeOption;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.raft.ratis.WarmStart;
import io.mirach.server.node.NodeMigration;
import io.mirach.server.node.config.SecurityConfig;
import io.mirach.server.node.dir.NodeDir;
import io.mirach.server.store.ChunkStores;
import io.mirach.server.store.MetaStore;
import io.mirach.server.store.StoreConfig;
import io.mirach.server.store.StoreMemory;
import io.mirach.server.store.failure.StoreFailureListener;
import io.mirach.transfer.VolumeExport;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Opens what a release has stored. {@code ops/testing/stored-sample} makes a sample; it never
 * changes.
 */
class ReleasedDataIT {
    private static final String HOSTS = "nqn.2026-01.com.example:";
    @TempDir Path folder;
    private String endpoints;

    @ParameterizedTest
    @CsvSource({
        "1b2df19, 0",
        "92cb0223, 1",
        "40e2c826, 2",
        "40e3af86, 3",
        "d098770d, 4",
        "63907989, 5",
        "ac9cba74, 6"
    })
    void dataDirsExportFilesAndBackupsGiveWhatWasWritten(String release, int level)
            throws Exception {
        unpack(release);
        Instant end = endOfSample();
        try (InProcessCluster cluster = new InProcessCluster(folder, 3)) {
            cluster.renumber();
            AdminClient admin = start(cluster, level);
            List<String> images = assertImages();
            if (level >= 5) {
                assertWhatLevelFiveAdded(admin, end);
            }
            if (level >= 6) {
                assertThat(images).contains("moved", "secret");
                assertWhatLevelSixAdded(admin);
            }
            mirach("pg", "verify", "all");

            mirach("volume", "import", path("first.mbk"), "copy");
            mirach("volume", "import", path("second.mbk"), "copy");
            mirach("volume", "export", "copy", path("read.raw"));
            assertRead("db@second");
            if (level == 3) {
                assertTheRaiseSealsTheCa();
            }
            if (level == 5) {
                assertAnExportNoticesALaterWriter(cluster);
            }
            if (level < ClusterLevel.OLDEST_SERVING) {
                assertEqualMetaRecords(cluster);
            }
            assertThat(cluster.failures).isEmpty();
        }
        if (level >= 4) {
            mirach(
                    "backup",
                    "restore",
                    "db",
                    "--from",
                    path("store"),
                    "--keys",
                    path("keys"),
                    "--file",
                    path("read.raw"));
            assertRead("db@second");
        }
    }

    /** The second node has missed entries of all groups, and has an unfinished import. */
    @Test
    void aLaggingNodeCatchesUpWhileTheThirdIsDead() throws Exception {
        unpack("92cb0223-lagging");
        try (InProcessCluster cluster = new InProcessCluster(folder, 3)) {
            cluster.renumber();
            endpoints = String.join(",", cluster.httpAddresses());
            for (int node = 0; node < 2; node++) {
                skipTheWaitForTheThird(cluster, node);
                flushAtStop(cluster, node);
                migrateAndStart(cluster, node);
            }
            raiseWithoutTheThird(cluster, cluster::admin, 1);
            assertThat(assertImages()).contains("bulk", "db@third", "late");

            flushAtStop(cluster, 2);
            migrateAndStart(cluster, 2);
            awaitHealthy(cluster, cluster.admin());
            mirach("pg", "verify", "all");
            assertEqualMetaRecords(cluster);
            assertThat(cluster.failures).isEmpty();
        }
    }

    private void unpack(String sample) throws Exception {
        String file = "src/test/resources/released/" + sample + ".tar.gz";
        assertThat(new ProcessBuilder("tar", "-xzf", file, "-C", path("")).start().waitFor())
                .isZero();
    }

    /** Reads all volumes and snapshots, and returns their names. */
    private List<String> assertImages() throws IOException {
        List<String> images = List.of(folder.resolve("images").toFile().list());
        assertThat(images).contains("db", "db@first", "db@second", "clone");
        for (String volume : images) {
            mirach("volume", "export", volume, path("read.raw"), "--unencrypted");
            assertRead(volume);
        }
        return images;
    }

    private AdminClient start(InProcessCluster cluster, int level) throws IOException {
        boolean closed = level == 3 || level >= 6;
        Path socket = folder.resolve("state-1/admin.sock");
        if (closed) {
            useStateDirs(cluster, level);
        }
        endpoints = closed ? "unix:" + socket : String.join(",", cluster.httpAddresses());
        Supplier<AdminClient> admin = closed ? () -> AdminClient.ofSocket(socket) : cluster::admin;
        if (level < ClusterLevel.OLDEST_SERVING) {
            migrate(cluster, admin, level);
        } else {
            cluster.startAll();
        }
        awaitHealthy(cluster, admin.get());
        assertThat(admin.get().status().upgrade().orElseThrow().level())
                .isEqualTo(Math.max(level, ClusterLevel.OLDEST_SERVING));
        if (closed) {
            assertClosed(cluster);
        }
        if (level == 3) {
            // The sample's tokens and certificates expire.
            mirach("cluster", "relax-auth");
            for (int node = 0; node < cluster.size(); node++) {
                eventually(cluster.admin(node)::volumes);
            }
            endpoints = String.join(",", cluster.httpAddresses());
            return cluster.admin();
        }
        // Encrypted projects need authentication, so root does all through the admin socket.
        return admin.get();
    }

    /** The samples differ in the step at which the first two nodes are killed. */
    private void migrate(InProcessCluster cluster, Supplier<AdminClient> admin, int level)
            throws IOException {
        Map<Path, String> untouched = FileTrees.describe(folder);
        for (int node = 0; node < cluster.size(); node++) {
            int old = node;
            assertThatThrownBy(() -> cluster.start(old))
                    .hasMessageContaining("below feature level 6");
        }
        assertThat(FileTrees.describe(folder)).isEqualTo(untouched);

        boolean lateNode = level == 3 || level == 5;
        for (int node = 0; node < 2; node++) {
            if (lateNode) {
                skipTheWaitForTheThird(cluster, node);
            }
            migrateAndStart(cluster, node);
        }
        if (lateNode) {
            raiseWithoutTheThird(cluster, admin, level);
        }
        if (level == 0) {
            killAndStartTheFirstTwo(cluster);
        }
        flushAtStop(cluster, 2);
        migrateAndStart(cluster, 2);
        if (level == 1) {
            eventually(() -> assertThat(admin.get().status().upgrade()).isPresent());
        } else if (level == 2) {
            eventually(
                    () ->
                            assertThat(admin.get().status().upgrade().orElseThrow().level())
                                    .isEqualTo(6));
        }
        if (level > 0 && !lateNode) {
            killAndStartTheFirstTwo(cluster);
        }
    }

    private void raiseWithoutTheThird(
            InProcessCluster cluster, Supplier<AdminClient> admin, int level) throws IOException {
        String waiting = "level " + level + ", being raised to 6: node node-3 is down";
        ThrowingRunnable waits =
                () ->
                        assertThat(admin.get().status().reasons())
                                .anyMatch(
                                        reason ->
                                                reason.code().equals("MIGRATION_PENDING")
                                                        && reason.detail().endsWith(waiting));
        eventually(waits);
        if (level == 3) {
            killAndStartTheFirstTwo(cluster);
            eventually(waits);
        }
        mirach("cluster", "upgrade", "--without", "node-3", "--dry-run");
        assertThat(admin.get().status().upgrade().orElseThrow().level()).isEqualTo(level);
        assertThat(mirach("cluster", "upgrade", "--without", "node-3")).contains("at level 6");
        if (level == 5) {
            killAndStartTheFirstTwo(cluster);
        }
    }

    private static void skipTheWaitForTheThird(InProcessCluster cluster, int node)
            throws IOException {
        WarmStart.of(NodeDir.idAt(cluster.config(node).dataDirs().get(0)).orElseThrow());
    }

    private static void migrateAndStart(InProcessCluster cluster, int node) throws IOException {
        NodeMigration.run(cluster.config(node), line -> {});
        cluster.start(node);
    }

    private static void killAndStartTheFirstTwo(InProcessCluster cluster) throws IOException {
        for (int node = 0; node < 2; node++) {
            cluster.kill(node);
        }
        for (int node = 0; node < 2; node++) {
            flushAtStop(cluster, node);
            cluster.start(node);
        }
    }

    /** So that its store has all that it has applied. */
    private static void flushAtStop(InProcessCluster cluster, int node) {
        cluster.reconfigure(
                node,
                config -> NodeDraft.edited(config, draft -> draft.store = StoreConfig.defaults()));
    }

    /** Stops the nodes. They run again if an entry came just then, which only some have applied. */
    private void assertEqualMetaRecords(InProcessCluster cluster) throws IOException {
        for (int attempt = 1; ; attempt++) {
            List<MetaCopy> copies = new ArrayList<>();
            for (int node = 0; node < cluster.size(); node++) {
                cluster.kill(node);
            }
            for (int node = 0; node < cluster.size(); node++) {
                copies.add(MetaCopy.in(cluster.config(node).dataDirs().get(0)));
            }
            if (attempt == 3 || copies.stream().map(MetaCopy::index).distinct().count() == 1) {
                assertThat(copies.get(0).records()).containsKey("level");
                assertThat(copies).containsOnly(copies.get(0));
                return;
            }
            cluster.startAll();
            awaitHealthy(cluster, cluster.admin());
        }
    }

    private record MetaCopy(long index, Map<String, String> records) {
        static MetaCopy in(Path dataDir) {
            try (StoreMemory memory = new StoreMemory(StoreConfig.defaults());
                    ChunkStores stores =
                            ChunkStores.open(
                                    dataDir.resolve("store"), memory, StoreFailureListener.NONE);
                    MetaStore meta = stores.metaStore(stores.metaGroups().iterator().next())) {
                Map<String, String> records = new TreeMap<>();
                meta.scanAll(
                        (key, value) ->
                                records.put(key, new String(value, StandardCharsets.ISO_8859_1)));
                return new MetaCopy(meta.appliedPosition().index(), records);
            }
        }
    }

    private void useStateDirs(InProcessCluster cluster, int level) throws IOException {
        Optional<KeyWrapper> vault =
                level >= 6
                        ? Optional.of(new ExportedVaultKey(folder.resolve("master.aes")))
                        : Optional.empty();
        for (int node = 0; node < cluster.size(); node++) {
            SecurityConfig stored =
                    new SecurityConfig(
                            Optional.of(folder.resolve("state-" + (node + 1))),
                            Optional.empty(),
                            vault,
                            false);
            cluster.reconfigure(
                    node, config -> NodeDraft.edited(config, draft -> draft.security = stored));
        }
    }

    private void assertClosed(InProcessCluster cluster) {
        assertThatThrownBy(() -> cluster.admin().volumes())
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> assertThat(e.code()).isEqualTo(ErrorCode.UNAUTHENTICATED));
        assertThat(mirach("access", "ls")).contains("open", "node-3");
        assertThat(mirach("audit", "show", "--volume", "db")).contains("alice", "/protection");
        mirach("audit", "verify");
    }

    private void assertTheRaiseSealsTheCa() {
        String exposed = "the CA's key was on the data disks";
        endpoints = "unix:" + folder.resolve("state-1/admin.sock");
        mirach("cluster", "upgrade");
        eventually(() -> assertThat(mirach("status")).contains(exposed));
        mirach("ca", "rotate");
        assertThat(mirach("status")).doesNotContain(exposed);
    }

    /** Groups serve before the map takes new addresses: the former ones must fall silent first. */
    private static void awaitHealthy(InProcessCluster cluster, AdminClient admin) {
        eventually(
                () ->
                        assertThat(admin.nodes())
                                .extracting(NodeSummary::httpAddress)
                                .containsExactlyInAnyOrderElementsOf(cluster.httpAddresses()));
        eventually(
                () ->
                        assertThat(admin.placementGroups())
                                .hasSize(3)
                                .allMatch(group -> group.state() == PgView.Condition.HEALTHY));
    }

    private static void eventually(ThrowingRunnable step) {
        await().atMost(Duration.ofMinutes(1)).ignoreExceptions().untilAsserted(step);
    }

    private void assertWhatLevelFiveAdded(AdminClient admin, Instant end) {
        VolumeView shared = admin.volume("shared");
        assertThat(shared.options().get(VolumeOption.STRICT_READS)).isTrue();
        // The second registration is only in the log.
        assertThat(shared.reservations())
                .contains(
                        new ReservationsView(
                                Optional.of(Reservations.Type.WRITE_EXCLUSIVE_ALL_REGISTRANTS),
                                List.of(
                                        new RegistrantView(HOSTS + "a", "0xa", true),
                                        new RegistrantView(HOSTS + "b", "0xb", true))));
        assertThat(shared.hosts())
                .filteredOn(HostOrderView::authenticated)
                .extracting(HostOrderView::host)
                .containsExactly(HOSTS + "secret");
        assertThat(mirach("backup", "policy", "ls")).contains("tag backup=gold", "every 1d for 7d");
        assertThat(mirach("events", "--until", end.toString())).contains("NODE_RESTARTED");
    }

    /** Below level 7 that writer does not fence it. */
    private void assertAnExportNoticesALaterWriter(InProcessCluster cluster) throws Exception {
        MirachClient guest = cluster.client("guest");
        var order =
                new VolumeExport.Order(
                        "copy", path("torn.raw"), Optional.empty(), Optional.empty(), false, false);
        var writer = new Onlooker(() -> guest.attach("copy", Attachment.Mode.SHARED).join());
        assertThatThrownBy(() -> new VolumeExport(order, cluster::admin, writer).run(false))
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> assertThat(e.code()).isEqualTo(ErrorCode.VOLUME_IN_USE));
        assertThat(folder.resolve("torn.raw")).doesNotExist();
    }

    private void assertWhatLevelSixAdded(AdminClient admin) {
        assertThat(VolumeKey.of(admin.volume("secret").options())).isPresent();
        assertThat(mirach("pool", "ls")).contains("default").doesNotContain("leaving");
        assertThat(mirach("alert", "ls")).contains("chat");
        assertThat(mirach("backup", "policy", "ls", "-o", "json")).contains("2592000000");
    }

    /** Events after this time are the test's own. Tar keeps whole seconds. */
    private Instant endOfSample() throws IOException {
        try (Stream<Path> files = Files.walk(folder).filter(Files::isRegularFile)) {
            long lastMs = files.mapToLong(file -> file.toFile().lastModified()).max().orElseThrow();
            return Instant.ofEpochMilli(lastMs).plusSeconds(1);
        }
    }

    private void assertRead(String image) throws IOException {
        Path read = folder.resolve("read.raw");
        assertThat(Files.mismatch(read, folder.resolve("images/" + image))).as(image).isEqualTo(-1);
        Files.delete(read);
    }

    private String path(String name) {
        return folder.resolve(name).toString();
    }

    private String mirach(String... arguments) {
        StringWriter said = new StringWriter();
        CliContext context =
                new CliContext(
                        Map.of(CliContext.ENDPOINT_VARIABLE, endpoints),
                        folder,
                        false,
                        CliClock.system(),
                        InputStream.nullInputStream());
        int exitCode =
                MirachCli.commandLine(context, MirachCli.installed())
                        .setOut(new PrintWriter(said))
                        .setErr(new PrintWriter(said))
                        .execute(arguments);
        assertThat(exitCode).as("%s: %s", List.of(arguments), said).isZero();
        return said.toString();
    }
}
