package io.mirach.client.routing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Guests with one request each, at a node whose groups share a few places. */
class CongestionWindowTest {
    private final Queue<Guest> admitted = new ArrayDeque<>();
    private final Queue<Integer> paused = new ArrayDeque<>();
    private final List<CongestionWindow> groups =
            IntStream.range(0, 4)
                    .mapToObj(group -> new CongestionWindow(rounds -> paused.add(group)))
                    .toList();
    private final List<Guest> ended = new ArrayList<>();
    private int places = 32;
    private int refusals;
    private int now;

    private final class Guest {
        final int begun = now;
        final int group;
        final CongestionWindow.Ticket ticket;
        boolean gone;

        Guest(int group) {
            this.group = group;
            ticket = groups.get(group).new Ticket(this::send, () -> gone);
            ticket.enter();
        }

        private void send() {
            if (gone) {
                ended.add(this);
                ticket.leave();
            } else if (admitted.size() < places) {
                admitted.add(this);
            } else {
                refusals++;
                ticket.refused();
            }
        }
    }

    private void endPauses() {
        for (int left = paused.size(); left > 0; left--) {
            groups.get(paused.remove()).resume();
        }
    }

    @Test
    void nobodyStarvesAndFewRequestsAreSentTwice() {
        IntStream.range(0, 200).forEach(guest -> new Guest(guest / 50));
        int[] answers = new int[groups.size()];
        for (; now < 20_000; now++) {
            Guest answered = admitted.remove();
            assertThat(now - answered.begun).isLessThan(2_000);
            answers[answered.group]++;
            answered.ticket.leave();
            new Guest(answered.group);
            if (now % 4 == 0) {
                endPauses();
            }
        }
        assertThat(IntStream.of(answers)).allMatch(each -> each > now / 10);
        assertThat(refusals).isLessThan(now / 5);
    }

    @Test
    void oneRequestProbesAClosedGateAndTheOldestGoFirstOnceItOpens() {
        places = 0;
        List<Guest> guests = IntStream.range(0, 100).mapToObj(guest -> new Guest(0)).toList();
        guests.get(99).gone = true;
        endPauses();
        assertThat(refusals).isEqualTo(2);
        assertThat(ended).containsExactly(guests.get(99));

        places = 100;
        endPauses();
        for (Guest next : guests.subList(0, 99)) {
            assertThat(admitted.remove()).isSameAs(next);
            next.ticket.leave();
        }
        assertThat(admitted).isEmpty();
    }
}
