package io.mirach.raft.ratis.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class EntryReaderTest {
    private static final TermIndex APPLIED = TermIndex.valueOf(1, 20);

    private final Map<Long, LogEntryProto> log = new HashMap<>();
    private final Set<Long> unreadable = new HashSet<>();
    private int reads;
    private long nanos;
    private final EntryReader reader =
            new EntryReader(this::get, 3L * entry(1).getSerializedSize(), () -> nanos);

    private LogEntryProto get(long index) throws IOException {
        reads++;
        if (unreadable.contains(index)) {
            throw new IOException("bad sector");
        }
        return log.get(index);
    }

    private static LogEntryProto entry(long index) {
        return LogEntryProto.newBuilder().setTerm(1).setIndex(index).build();
    }

    @BeforeEach
    void write() {
        for (long index = 1; index <= 20; index++) {
            log.put(index, entry(index));
        }
    }

    private List<Long> read(long first) {
        return reader.read(first, () -> true, APPLIED).stream()
                .map(LogEntryProto::getIndex)
                .toList();
    }

    private void pass(Duration time) {
        nanos += time.toNanos();
    }

    @Test
    void messageHasAsManyEntriesAsFitAndAreThere() {
        assertThat(read(1)).containsExactly(1L, 2L, 3L);
        assertThat(read(19)).containsExactly(19L, 20L);
        assertThat(read(21)).isEmpty();
        assertThat(reader.read(1, () -> false, APPLIED)).containsExactly(entry(1));
    }

    @Test
    void entriesOfOneSizeAreReadOnce() {
        assertThat(read(1)).hasSize(3);
        assertThat(read(4)).hasSize(3);
        assertThat(reads).isEqualTo(6);
    }

    @Test
    void whatWasReadBeforeAFailureIsSentAndTheRestOnceItCanBeRead() {
        unreadable.add(2L);
        assertThat(read(1)).containsExactly(1L);
        assertThat(read(2)).isEmpty();
        unreadable.clear();
        pass(Duration.ofSeconds(1));
        assertThat(read(2)).containsExactly(2L, 3L, 4L);
        assertThat(reader.behindUnreadable(2)).isEmpty();
    }

    @Test
    void entryThatStaysUnreadableCountsAsPurged() {
        unreadable.add(7L);
        for (int i = 0; i < 50; i++) {
            assertThat(read(7)).isEmpty();
            assertThat(reader.behindUnreadable(7)).isEmpty();
            pass(Duration.ofMillis(100));
        }
        assertThat(read(7)).isEmpty();
        assertThat(reads).isLessThanOrEqualTo(11);
        assertThat(reader.behindUnreadable(7)).contains(APPLIED);
        assertThat(reader.behindUnreadable(20)).isEmpty();
    }

    @Test
    void failureLongAgoIsForgottenOnceTheEntryWasRead() {
        unreadable.add(7L);
        assertThat(read(7)).isEmpty();
        unreadable.clear();
        pass(Duration.ofMinutes(1));
        assertThat(read(7)).isNotEmpty();
        unreadable.add(7L);
        assertThat(read(7)).isEmpty();
        assertThat(reader.behindUnreadable(7)).isEmpty();
    }
}
