package io.mirach.server.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RefusalLogTest {
    private final RefusalLog log = new RefusalLog(() -> 1);

    @Test
    void strangersWhoNeverStopGetOneRecordAMinute() {
        List<AuditEvent> events = new ArrayList<>();
        for (int second = 0; second < 3600; second++) {
            for (int host = 0; host < 20; host++) {
                log.refused(
                        Caller.stranger("10.0.0." + host),
                        "GET /v1/volumes",
                        ErrorCode.UNAUTHENTICATED);
            }
            events.addAll(log.tick());
        }
        assertThat(events).hasSizeBetween(60, 66);
        assertThat(events.get(events.size() - 1).detail()).isEqualTo("the first of 1200 refusals");
    }

    @Test
    void aUserIsNamedAtOnceAndBesideStrangers() {
        log.refused(Caller.stranger("10.0.0.1"), "GET /", ErrorCode.UNAUTHENTICATED);
        log.refused(
                new Caller(Role.VIEWER, "vera", List.of(), "digest", "10.0.0.2"),
                "DELETE /v1/volumes/db\n\033[2J",
                ErrorCode.FORBIDDEN);

        assertThat(log.tick())
                .hasSize(2)
                .last()
                .isEqualTo(
                        new AuditEvent(
                                1,
                                "vera",
                                Role.VIEWER,
                                "10.0.0.2",
                                "DELETE /v1/volumes/db??[2J",
                                "",
                                "",
                                "",
                                "FORBIDDEN"));
        assertThat(log.tick()).isEmpty();
    }

    private static Caller viewer(String name) {
        return new Caller(Role.VIEWER, name, List.of(), name, "10.0.0.2");
    }

    @Test
    void noRefusalHidesBehindThoseOfOthersOrOfAnotherKind() {
        for (int i = 0; i < 100; i++) {
            log.refused(viewer("user" + i), "GET /", ErrorCode.FORBIDDEN);
            log.refused(viewer("vera"), "GET /" + i, ErrorCode.NO_SUCH_VOLUME);
        }
        log.refused(viewer("vera"), "DELETE /", ErrorCode.FORBIDDEN);
        assertThat(log.tick())
                .hasSize(110)
                .anyMatch(event -> event.actor().equals("user99"))
                .anyMatch(event -> event.action().equals("DELETE /"));
    }

    @Test
    void refusalsWaitUntilTheLogTakesThem() {
        log.refused(viewer("vera"), "GET /", ErrorCode.FORBIDDEN);
        log.sendDue(events -> CompletableFuture.failedFuture(new IOException("no leader")));
        List<AuditEvent> taken = new ArrayList<>();
        for (int second = 0; second < 5; second++) {
            log.sendDue(events -> CompletableFuture.completedFuture(taken.addAll(events)));
        }
        assertThat(taken).extracting(AuditEvent::actor).containsExactly("vera");
    }

    @Test
    void aLoginHidesBehindNeitherRefusalsNorALoginFromElsewhere() {
        for (int i = 0; i < 20; i++) {
            log.refused(viewer("vera"), "GET /" + i, ErrorCode.FORBIDDEN);
        }
        log.refused(viewer("vera"), "POST /v1/session/links", ErrorCode.OK);
        for (int host = 0; host < 200; host++) {
            var vera = new Caller(Role.VIEWER, "vera", List.of(), "vera", "10.0.1." + host);
            log.refused(vera, "POST /v1/session", ErrorCode.OK);
        }
        assertThat(log.tick())
                .hasSizeLessThan(40)
                .filteredOn(event -> event.action().equals("POST /v1/session"))
                .map(AuditEvent::address)
                .contains("10.0.1.0", "10.0.1.1");
    }
}
