package io.mirach.server.metadata.audit;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.AuditRecord;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.Json;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class AuditJournalTest {
    private static final int KEPT = 3;

    private static AuditLog longer(AuditLog log) {
        return log.with(
                AuditEvent.of(Caller.local("root", "a"), "act", "two\nlines", "OK", 1), KEPT);
    }

    @Test
    void everyRecordIsWrittenOnceBeforeTheLogDropsIt() throws Exception {
        Logger logger = (Logger) LoggerFactory.getLogger("audit");
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        logger.setLevel(Level.INFO);
        logger.addAppender(lines);
        AuditLog log = longer(longer(AuditLog.EMPTY));
        AuditJournal journal = new AuditJournal(log);
        try {
            while (log.newest() < 8) {
                AuditLog before = log;
                log = longer(log);
                journal.write(before, log);
                journal.write(log, log);
            }
        } finally {
            logger.detachAppender(lines);
            logger.setLevel(null);
        }

        List<Long> numbers = new ArrayList<>();
        for (ILoggingEvent line : lines.list) {
            assertThat(line.getFormattedMessage()).hasLineCount(1);
            numbers.add(
                    Json.mapper()
                            .readValue(line.getFormattedMessage(), AuditRecord.class)
                            .number());
        }
        assertThat(log.oldest()).isEqualTo(6);
        assertThat(numbers).containsExactlyInAnyOrder(1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L);
    }
}
