package io.mirach.raft.ratis.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.raft.ratis.peer.TermHistory.Span;
import java.util.List;
import org.junit.jupiter.api.Test;

class TermHistoryTest {
    private static final Span COMMON = new Span(1, 0, 10, 7);

    private static TermHistory follower(long term, long committed, Span... spans) {
        return new TermHistory(term, false, committed, List.of(spans));
    }

    private static TermHistory leader(long term, long committed, Span... spans) {
        return new TermHistory(term, true, committed, List.of(spans));
    }

    @Test
    void onlyEntriesThatWereNotCommittedMayBeOverwritten() {
        TermHistory leader = leader(2, 10, COMMON, new Span(2, 11, 30, 8));
        assertThat(leader.contradicts(follower(1, 10, new Span(1, 0, 20, 7)))).isFalse();
        assertThat(leader.contradicts(follower(1, 11, new Span(1, 0, 20, 7)))).isTrue();
    }

    @Test
    void aDeposedLeaderMayLackWhatWasCommittedLater() {
        // Figure 8 of the Raft paper: entry 11 of term 2 is committed in term 4.
        TermHistory deposed = leader(3, 10, COMMON, new Span(3, 11, 11, 9));
        assertThat(
                        deposed.contradicts(
                                follower(
                                        4,
                                        12,
                                        COMMON,
                                        new Span(2, 11, 11, 8),
                                        new Span(4, 12, 12, 8))))
                .isFalse();
    }

    @Test
    void aTermHasOneLeaderWhoHasAllOfIt() {
        TermHistory witness = follower(2, 20, COMMON, new Span(2, 11, 20, 8));
        assertThat(witness.contradicts(leader(2, 900, new Span(2, 800, 900, 8)))).isFalse();
        assertThat(witness.contradicts(leader(2, 900, new Span(2, 800, 900, 9)))).isTrue();
        assertThat(witness.contradicts(leader(2, 11, COMMON, new Span(2, 11, 11, Span.UNKNOWN))))
                .isTrue();
    }

    @Test
    void aLeaderHasAlsoThoseEntriesOfItsTermThatAreNotCommitted() {
        TermHistory idle = leader(2, 11, COMMON, new Span(2, 11, 11, Span.UNKNOWN));
        assertThat(idle.contradicts(follower(2, 10, COMMON, new Span(2, 11, 12, 8)))).isTrue();
        assertThat(idle.contradicts(follower(2, 10, COMMON, new Span(2, 11, 11, Span.UNKNOWN))))
                .isFalse();
        assertThat(idle.contradicts(follower(2, 10, new Span(1, 0, 12, 7)))).isFalse();
    }

    @Test
    void aHigherTermDoesNotExcuseOtherCommittedEntries() {
        assertThat(
                        follower(5, 20, COMMON, new Span(5, 11, 20, 8))
                                .contradicts(follower(2, 11, COMMON, new Span(2, 11, 11, 9))))
                .isTrue();
    }
}
