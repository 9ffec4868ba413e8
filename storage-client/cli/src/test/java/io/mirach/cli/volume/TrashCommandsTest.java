package io.mirach.cli.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.TrashedView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class TrashCommandsTest extends CliOnFakeServer {
    private static final List<TrashedView> TWO_OF_A_NAME =
            List.of(trashed(3, "vm1"), trashed(9, "vm1"));

    private static TrashedView trashed(long id, String name) {
        return new TrashedView(
                id,
                name,
                10L << 30,
                OptionalLong.of(4096),
                2,
                1_700_000_000_000L,
                1_700_600_000_000L);
    }

    @Test
    void aVolumeIsDeletedForGoodOnlyIfThatIsSaid() {
        server.on("DELETE /v1/volumes/vm1", "").on("DELETE /v1/volumes/vm2?now=true", "");
        assertThat(run("volume", "rm", "vm1"))
                .isEqualTo(
                        new CliRun(
                                0, "deleted volume vm1; to undo: mirach trash restore vm1\n", ""));
        assertThat(run("volume", "rm", "vm2", "--permanent"))
                .isEqualTo(new CliRun(0, "deleted volume vm2 permanently\n", ""));
    }

    @Test
    void whatIsInTheTrashIsListedWithItsEnd() {
        server.on("GET /v1/trash", TWO_OF_A_NAME);
        assertThat(run("trash", "ls").out())
                .startsWith("NAME  ID    SIZE  STORED  SNAPSHOTS  DELETED")
                .contains("vm1    3  10 GiB   4 KiB          2  2023-11-14");
    }

    @Test
    void ofSeveralThatHadANameOneHasToBeChosen() {
        server.on("GET /v1/trash", TWO_OF_A_NAME)
                .on("GET /v1/trash", TWO_OF_A_NAME)
                .on("GET /v1/volumes", List.of());
        CliRun run = run("trash", "restore", "vm1", "--dry-run");
        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains("remedy: add --id N");
        assertThat(run("trash", "restore", "vm1", "--id", "9", "--as", "vm2", "--dry-run").out())
                .startsWith("would restore volume vm1 of 10 GiB as vm2;");
    }

    @Test
    void purgeNeedsANameOrAll() {
        assertThat(run("trash", "purge").exitCode()).isEqualTo(2);
        assertThat(run("trash", "purge", "vm1", "--all").exitCode()).isEqualTo(2);
        server.on("DELETE /v1/trash", "").on("DELETE /v1/trash/vm1?id=3", "");
        assertThat(run("trash", "purge", "--all").out()).isEqualTo("emptied the trash\n");
        assertThat(run("trash", "purge", "vm1", "--id", "3").out())
                .isEqualTo("deleted volume vm1 permanently\n");
    }
}
