package io.mirach.cli.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.VolumeView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ListsInPagesTest extends CliOnFakeServer {
    private static final String FIRST = "GET /v1/volumes";
    private static final String MORE = "/v1/volumes?limit=1000&after=vm1%3A1";
    private static final List<VolumeView> ONE = List.of(VolumeViews.free());
    private static final List<VolumeView> TWO = List.of(VolumeViews.free(), VolumeViews.free());

    @ParameterizedTest
    @ValueSource(strings = {"table", "json", "yaml"})
    void pagesAreShownAsOneList(String format) {
        server.on(FIRST, TWO).on(FIRST, ONE).on("GET " + MORE, ONE);
        CliRun whole = run("volume", "ls", "-o", format);
        server.link(FIRST, MORE);

        assertThat(run("volume", "ls", "-o", format)).isEqualTo(whole);
        assertThat(server.calls()).containsExactly(FIRST, FIRST, "GET " + MORE);
    }

    @Test
    void aListThatBreaksOffIsAnErrorAfterWhatHasCome() {
        server.on(FIRST, ONE).link(FIRST, MORE).refuse("GET " + MORE, "NOT_READY", "no leader", "");

        CliRun run = run("volume", "ls");

        assertThat(run.out()).contains("vm1");
        assertThat(run.err()).contains("NOT_READY");
        assertThat(run.exitCode()).isNotZero();
    }
}
