package io.mirach.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.watch.ClusterEvent;
import io.mirach.admin.watch.FoundEvents;
import io.mirach.cli.CliOnFakeServer;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class EventsCommandTest extends CliOnFakeServer {
    private static FoundEvents page(long number, OptionalLong next) {
        return new FoundEvents(
                List.of(
                        new ClusterEvent(
                                number,
                                1000 * number,
                                1000,
                                number,
                                ClusterEvent.Severity.WARN,
                                ClusterEvent.Kind.NODE,
                                "NODE_DOWN",
                                "a",
                                "node a is down")),
                next);
    }

    @Test
    void pagesAreJoinedWithTheNewestEventLast() {
        server.on("GET /v1/events?count=2", page(7, OptionalLong.of(7)))
                .on("GET /v1/events?before=7&count=1", page(1, OptionalLong.empty()));
        assertThat(run("events", "-n", "2").out().lines().skip(1))
                .containsExactly(
                        "1970-01-01T00:00:01Z  WARN      NODE_DOWN  node a is down",
                        "1970-01-01T00:00:07Z  WARN      NODE_DOWN  node a is down (7 times since 1970-01-01T00:00:01Z)");
    }

    @Test
    void filtersGoToTheServerAsText() {
        assertThat(
                        run(
                                        "events",
                                        "--curl",
                                        "--kind",
                                        "disk",
                                        "--since",
                                        "1970-01-01 01:01+01:00",
                                        "a&b")
                                .out())
                .contains("/v1/events?count=1000&kind=DISK&q=a%26b&since=59999");
    }

    @Test
    void impossibleFiltersAreRefused() {
        assertThat(run("events", "--limit", "0").err()).contains("at least 1");
        assertThat(run("events", "--since", "1h", "--until", "2h").err())
                .contains("later than --until");
    }
}
