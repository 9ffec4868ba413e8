package io.mirach.server.security;

import static io.mirach.server.security.ClosedCluster.done;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.move.MoveClient;
import io.mirach.admin.move.VolumeMoveView;
import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCli;
import io.mirach.cli.cluster.ClusterCommandProvider;
import io.mirach.cli.volume.VolumeCommandProvider;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.VolumeIo;
import io.mirach.model.Attachment;
import io.mirach.model.trust.AuditRecord;
import io.mirach.model.trust.Role;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An administrator and a tenant move volumes by the CLI, in a cluster of three nodes. */
class MovesIT {
    private static final int SLOTS = 64;
    private static final int BLOCKS_PER_EXTENT = 1024;

    @TempDir Path folder;
    @AutoClose ClosedCluster cluster;
    private Map<String, String> admin;
    private Map<String, String> tenant;

    @Test
    void volumesChangeTheirPoolsWhileTheyAreUsed() throws Exception {
        cluster = new ClosedCluster(folder, 3, Optional.empty());
        admin = login(Role.ADMIN, "ada");
        mirach("pool create fast --placement-groups 2");
        mirach("project set red --max-bytes-in fast=100MiB");
        tenant = login(Role.PROJECT_USER, "rita", "red");
        run(tenant, 0, "volume create db --size 256MiB");
        MirachClient client = cluster.client("host", cluster.admin().credentials());
        AttachedVolume db = done(client.attach("db", Attachment.Mode.READ_WRITE));
        fill(db, 1);
        mirach("snapshot create db@first");
        fill(db, 101);

        whatCannotWorkIsRefused();
        aDryRunSaysHowMuchWouldMove();
        aPausedMoveIsShownAndCancelled();

        assertThat(run(tenant, 0, "volume move db --pool fast --with-clones --wait"))
                .contains("moving from pool default to pool fast")
                .endsWith("volume db is in pool fast\n");
        assertFilled(db, 101);
        assertThat(mirach("volume show copy"))
                .containsPattern("pool +fast")
                .doesNotContain("moving");
        assertFilled(done(client.attach("copy", Attachment.Mode.READ_ONLY)), 1);
        assertThat(run(admin, 4, "pool remove fast")).contains("has volumes");

        aMoveThatHasBegunGoesBack();
        assertFilled(db, 101);
        anEmptyPoolIsRemoved();
        assertThat(cluster.nodes.failures).isEmpty();
    }

    private void whatCannotWorkIsRefused() {
        assertThat(run(tenant, 5, "volume move db --pool none")).contains("NO_SUCH_POOL");
        assertThat(run(tenant, 4, "volume move db --pool fast")).contains("QUOTA", "fast");
        mirach("project set red --max-bytes-in fast=1GiB");
        run(tenant, 0, "volume clone db@first copy");
        assertThat(run(tenant, 4, "volume move copy --pool fast")).contains("add --flatten");
        assertThat(run(tenant, 4, "volume move db --pool fast --dry-run"))
                .contains("add --with-clones");
        mirach("volume clone db@first foreign");
        mirach("volume set foreign --project default");
        assertThat(run(tenant, 4, "volume move db --pool fast --with-clones"))
                .contains("another project")
                .doesNotContain("foreign");
        assertThat(run(tenant, 5, "volume move foreign")).contains("NO_SUCH_VOLUME");
        mirach("volume rm foreign --permanent");
        assertThat(run(admin, 4, "volume move db --discard-old"))
                .contains("no move has kept a copy");
        assertThat(mirach("volume move")).isEqualTo("no volume is moving\n");
    }

    private void aDryRunSaysHowMuchWouldMove() {
        // Groups count what they store every few seconds.
        eventually(
                () ->
                        assertThat(mirach("volume move db --pool fast --with-clones --dry-run"))
                                .contains(
                                        "would move volume db (2 volumes with the clones) from pool default to pool fast, and copy about 512 KiB"));
        assertThat(mirach("volume move db")).isEqualTo("volume db is in pool default\n");
    }

    private void aPausedMoveIsShownAndCancelled() {
        mirach("rebalance pause");
        assertThat(mirach("volume move db --pool fast --with-clones -o json"))
                .contains("\"MOVING\"");
        assertThat(run(tenant, 0, "volume show copy"))
                .contains("0 % of 512 KiB; waiting: rebalancing is paused");
        assertThat(mirach("status")).contains("1 volume moving to another pool");
        eventually(
                () ->
                        assertThat(mirach("events"))
                                .contains("volume db is moving from pool default to pool fast"));
        assertThat(run(tenant, 0, "volume move db --cancel"))
                .isEqualTo("volume db is in pool default\n");
        mirach("rebalance resume");
        assertThat(cluster.atSocket(0).audit().flatMap(List::stream).map(AuditRecord::event))
                .filteredOn(
                        event -> event.actor().equals("ada") && event.action().endsWith("/db/move"))
                .extracting(event -> event.project() + " " + event.target())
                .contains("red db,copy");
    }

    /** Naming the old pool cancels the move, and unlike --cancel also works if that has ended. */
    private void aMoveThatHasBegunGoesBack() {
        MoveClient moves = new MoveClient(cluster.admin());
        mirach("volume move db --pool default --with-clones");
        await().atMost(ClosedCluster.SOON)
                .pollInterval(Duration.ofMillis(20))
                .until(
                        () -> moves.status("db"),
                        move -> move.movedSlots() > 0 || move.state() == VolumeMoveView.State.DONE);
        assertThat(mirach("volume move db --pool fast --with-clones --wait"))
                .endsWith("volume db is in pool fast\n");
    }

    private void anEmptyPoolIsRemoved() {
        mirach("volume move copy --pool default --flatten --wait");
        mirach("detach db --force");
        mirach("volume rm db --permanent --with-snapshots");
        assertThat(run(tenant, 4, "pool rm fast")).contains("FORBIDDEN");
        mirach("pool rm fast");
        assertThat(mirach("pool ls")).doesNotContain("fast");
        assertThat(mirach("pg ls").lines().filter(line -> line.contains("retiring"))).hasSize(2);
        assertThat(run(admin, 5, "volume move copy --pool fast")).contains("NO_SUCH_POOL");
    }

    /** One block in each slot. */
    private static void fill(VolumeIo volume, int first) throws Exception {
        for (int slot = 0; slot < SLOTS; slot++) {
            ClosedCluster.write(volume, (long) slot * BLOCKS_PER_EXTENT, first + slot);
        }
    }

    private static void assertFilled(VolumeIo volume, int first) throws Exception {
        for (int slot = 0; slot < SLOTS; slot++) {
            assertThat(ClosedCluster.read(volume, (long) slot * BLOCKS_PER_EXTENT))
                    .isEqualTo(first + slot);
        }
    }

    private static void eventually(Runnable check) {
        await().atMost(ClosedCluster.SOON)
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(check::run);
    }

    private Map<String, String> login(Role role, String name, String... project) throws Exception {
        Path authority =
                Files.writeString(folder.resolve("ca.pem"), cluster.access().authority().pem());
        return Map.of(
                "MIRACH_ENDPOINT",
                String.join(",", cluster.nodes.httpAddresses()),
                "MIRACH_CA",
                authority.toString(),
                "MIRACH_TOKEN",
                cluster.access().createToken(GrantRequest.of(role, name, project)).token());
    }

    private String mirach(String command) {
        return run(admin, 0, command);
    }

    private String run(Map<String, String> user, int exitCode, String command) {
        var cli =
                MirachCli.commandLine(
                        new CliContext(
                                user,
                                folder,
                                false,
                                CliClock.system(),
                                InputStream.nullInputStream()),
                        List.of(new ClusterCommandProvider(), new VolumeCommandProvider()));
        StringWriter text = new StringWriter();
        cli.setOut(new PrintWriter(text)).setErr(new PrintWriter(text));
        int code = cli.execute(command.split(" "));
        System.out.print("$ mirach " + command + "\n" + text);
        assertThat(code).as("%s: %s", command, text).isEqualTo(exitCode);
        return text.toString();
    }
}
