package io.mirach.server.admin.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LoginLinksTest {
    private long seconds;
    private final LoginLinks links =
            new LoginLinks("a.example", () -> TimeUnit.SECONDS.toNanos(seconds));

    @Test
    void aLinkWorksOnceAndForAMinute() {
        String early = links.make("alice");
        String late = links.make("alice");

        seconds = 59;
        assertThat(links.redeem(early)).contains("alice");
        assertThat(links.redeem(early)).isEmpty();
        seconds = 60;
        assertThat(links.redeem(late)).isEmpty();
    }

    @Test
    void anotherNodeLearnsWhomToAsk() {
        String code = links.make("alice");

        assertThat(links.otherMaker(code)).isEmpty();
        assertThat(new LoginLinks("b", () -> 0).otherMaker(code)).contains("a.example");
    }

    @Test
    void tooManyLinksStopOnlyTheirTokenAndOnlyForAMinute() {
        IntStream.range(0, LoginLinks.MAX_PER_TOKEN).forEach(i -> links.make("alice"));

        assertThatThrownBy(() -> links.make("alice")).hasMessageContaining("unused links");
        assertThat(links.redeem(links.make("bob"))).contains("bob");
        seconds = 60;
        assertThat(links.redeem(links.make("alice"))).contains("alice");
    }
}
