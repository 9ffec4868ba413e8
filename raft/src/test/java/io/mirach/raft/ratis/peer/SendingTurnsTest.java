package io.mirach.raft.ratis.peer;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SendingTurnsTest {
    private final StringBuilder sent = new StringBuilder();
    private int room;
    private final SendingTurns turns = new SendingTurns(() -> room > 0);

    private final class Sender implements PeerLink.User {
        private final char name;
        private int left;

        Sender(char name, int requests) {
            this.name = name;
            this.left = requests;
            ready();
        }

        @Override
        public void ready() {
            while (turns.take(this) && left > 0) {
                left--;
                room--;
                sent.append(name);
            }
        }

        @Override
        public void lost() {}
    }

    @Test
    void aSenderThatAlwaysHasMoreStarvesNobody() {
        room = 2;
        Sender greedy = new Sender('a', 100);
        new Sender('b', 2);
        new Sender('c', 0);
        new Sender('d', 1);
        for (int answer = 0; answer < 7; answer++) {
            room++;
            greedy.ready();
            turns.call();
        }

        assertThat(sent).hasToString("aaabdabaa");
    }

    @Test
    void oneThatHasLeftIsNotCalled() {
        turns.leave(new Sender('a', 1));
        new Sender('b', 1);
        room = 5;
        turns.call();

        assertThat(sent).hasToString("b");
    }
}
