package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.mirach.server.chunk.service.LayerReaper;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class LayerReaperFailureTest {
    @Test
    void aFailureThatEndsMergingIsLogged() {
        Logger logger = (Logger) LoggerFactory.getLogger(LayerReaper.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        logger.addAppender(log);
        // Without a chunk service, its first round fails.
        try (LayerReaper reaper = new LayerReaper(null, 1)) {
            reaper.start();
            await().untilAsserted(
                            () ->
                                    assertThat(log.list)
                                            .anyMatch(
                                                    line ->
                                                            line.getMessage()
                                                                    .contains(
                                                                            "restart this node")));
        } finally {
            logger.detachAppender(log);
        }
    }
}
