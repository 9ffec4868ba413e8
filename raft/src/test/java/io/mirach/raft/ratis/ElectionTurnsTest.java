package io.mirach.raft.ratis;

import static io.mirach.raft.ratis.ElectionTurns.ELECTION_NANOS;
import static io.mirach.raft.ratis.ElectionTurns.TURN_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ElectionTurnsTest {
    private final ElectionTurns turns = new ElectionTurns();

    @Test
    void aReplicaStandsOnceInEachRound() {
        turns.begin(2, 4, 0);
        standsAt(2 * TURN_NANOS);
        standsAt(6 * TURN_NANOS);
    }

    @Test
    void aCandidateWithItsVoteGetsTimeToWin() {
        turns.begin(1, 2, 0);
        turns.voted(true, true, 7);
        standsAt(7 + ELECTION_NANOS + TURN_NANOS);
    }

    @Test
    void itDoesNotWaitForACandidateThatCannotWinWithoutIt() {
        turns.begin(1, 2, 0);
        turns.voted(true, false, 7);
        standsAt(7);
    }

    @Test
    void itWaitsForACandidateThatCanWinWithoutIt() {
        turns.begin(1, 4, 0);
        turns.voted(true, false, 7);
        standsAt(TURN_NANOS);
    }

    @Test
    void aRefusalBeforeItMissedTheLeaderCountsForOneTurn() {
        turns.voted(true, false, 0);
        turns.begin(1, 2, 7);
        standsAt(7);
        turns.begin(1, 2, TURN_NANOS);
        standsAt(2 * TURN_NANOS);
    }

    @Test
    void afterSplitVotesTheOrderDecides() {
        turns.begin(1, 2, 0);
        turns.voted(true, true, 5);
        turns.voted(false, false, 7);
        standsAt(7 + TURN_NANOS);
    }

    private void standsAt(long nanos) {
        assertThat(turns.take(nanos - 1)).isFalse();
        assertThat(turns.take(nanos)).isTrue();
    }
}
