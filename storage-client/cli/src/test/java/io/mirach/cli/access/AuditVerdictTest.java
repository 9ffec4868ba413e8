package io.mirach.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.AuditHead;
import io.mirach.model.trust.AuditRecord;
import io.mirach.model.trust.Caller;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class AuditVerdictTest {
    private static List<AuditRecord> log(String... actions) {
        List<AuditRecord> log = new ArrayList<>();
        Optional<AuditRecord> last = Optional.empty();
        for (String action : actions) {
            last = Optional.of(AuditRecord.after(last, event(action)));
            log.add(last.get());
        }
        return log;
    }

    private static AuditEvent event(String action) {
        return AuditEvent.of(Caller.local("root", "node-1"), action, "", "OK", 1);
    }

    private static Map<String, Optional<AuditHead>> head(AuditRecord record) {
        return Map.of("node-2", Optional.of(new AuditHead(record.number(), record.hash())));
    }

    private final List<AuditRecord> log = log("a", "b", "c");

    @Test
    void aChainIsSoundWithoutItsOldestRecordsAndOnAMemberThatLags() {
        assertThat(AuditVerdict.of(log.subList(1, 3), head(log.get(1))).faults()).isEmpty();
    }

    @Test
    void aChangedOrMissingRecordShows() {
        AuditRecord changed =
                new AuditRecord(
                        2, event("x"), log.get(1).previous(), log.get(1).hash(), Optional.empty());

        assertThat(AuditVerdict.of(List.of(log.get(0), changed, log.get(2)), Map.of()).faults())
                .containsExactly("record 2 is not what its hash says");
        assertThat(AuditVerdict.of(List.of(log.get(0), log.get(2)), Map.of()).faults())
                .containsExactly("record 3 does not follow record 1");
    }

    @Test
    void aChainThatWasWrittenAnewOrCutShortShowsBesideAnother() {
        assertThat(AuditVerdict.of(log("a", "x", "c"), head(log.get(2))).faults())
                .containsExactly("node-2 has another record 3");
        assertThat(AuditVerdict.of(log.subList(0, 2), head(log.get(2))).faults())
                .containsExactly("node-2 has record 3, which the log does not hold");
    }
}
