package io.mirach.ops.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mirach.ops.disk.NodeHost;
import io.mirach.ops.doctor.Finding.Severity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A service that cannot start is an error. */
class UnitChecksTest {
    @TempDir Path root;

    @ParameterizedTest
    @CsvSource({
        "OK,    true,  ActiveState=active NRestarts=3",
        "WARN,  true,  ActiveState=active UnitFileState=disabled",
        "WARN,  false, ActiveState=inactive",
        "WARN,  false, ActiveState=active",
        "ERROR, false, ActiveState=active NRestarts=1",
        "ERROR, false, ActiveState=activating SubState=auto-restart",
        "ERROR, false, ActiveState=deactivating Result=exit-code",
        "ERROR, false, ActiveState=failed Result=resources",
        "ERROR, false, LoadState=masked"
    })
    void theStateOfTheUnitIsJudged(Severity severity, boolean runs, String state) {
        Programs systemd =
                words ->
                        Optional.of(
                                ("LoadState=loaded Result=success " + state).replace(' ', '\n'));

        assertThat(
                        UnitChecks.of(Path.of("/etc/mirach/node.yaml"), systemd)
                                .check(runs, Optional.empty(), List.of()))
                .extracting(Finding::severity)
                .containsExactly(severity);
        assertThat(
                        UnitChecks.of(root.resolve("node.yaml"), systemd)
                                .check(runs, Optional.empty(), List.of()))
                .isEmpty();
    }

    @Test
    void aDiskThatIsNotMountedIsAnError() throws IOException {
        Path point = Files.createDirectory(root.toRealPath().resolve("disk-1"));
        Files.writeString(
                Files.createDirectory(root.resolve("etc")).resolve("fstab"),
                "UUID=1 " + point + " ext4 nofail");

        assertThat(
                        DiskChecks.checkDisks(
                                new NodeHost(root, "nobody"),
                                List.of(point, Path.of("/dev/no-such-disk"))))
                .allMatch(finding -> finding.severity() == Severity.ERROR)
                .extracting(Finding::detail)
                .containsExactly(
                        "there is no such device",
                        point + " is listed in /etc/fstab, but is not mounted");
    }

    @ParameterizedTest
    @CsvSource({
        "'', true",
        "'', rm -r data/new",
        "'', mkdir -m 700 data/new/others",
        "node.yaml, chmod 600 node.yaml",
        "state/key.pem, chown root state/key.pem",
        "data/new/store/log, chown root data/new/store/log",
        "data/new, chown root data/new",
        "data, rm -r data/new && chown root data"
    })
    void filesAreTestedAsTheServicesUser(String denied, String mishap) throws Exception {
        assumeTrue(NodeHost.isRoot(), "needs root");
        new NodeHost(root, "nobody")
                .run(
                        "sh",
                        "-c",
                        "cd \"$0\" && umask 022 && chmod 755 . && mkdir -p state data/new/store"
                                + " && touch node.yaml state/key.pem data/new/store/log && chmod 600 state/key.pem"
                                + " && chown -R nobody state data && "
                                + mishap,
                        root.toString());
        UnitChecks unit =
                new UnitChecks(
                        "mirach-node",
                        root.resolve("node.yaml"),
                        Map.of("LoadState", "loaded", "User", "nobody"));

        assertThat(
                        unit.check(
                                true,
                                Optional.of(root.resolve("state")),
                                List.of(root.resolve("data/new"))))
                .filteredOn(finding -> finding.severity() == Severity.ERROR)
                .extracting(
                        finding -> finding.detail().replaceFirst(".* access to " + root + "/", ""))
                .isEqualTo(denied.isEmpty() ? List.of() : List.of(denied));
    }
}
