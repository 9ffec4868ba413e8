package io.mirach.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Role;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SharesTest {
    private final Shares shares = new Shares("places", 64, 16);

    private List<Shares.Held> takeAll(Caller caller) {
        return Stream.generate(() -> shares.tryTake(Shares.Party.of(caller), 1))
                .takeWhile(Optional::isPresent)
                .map(Optional::get)
                .toList();
    }

    private static Caller tenant(String user, String project) {
        return new Caller(Role.PROJECT_USER, user, List.of(project), user, "host-of-" + user);
    }

    @Test
    void aProjectGetsHalfOfWhatOthersLeaveHoweverManyUsersItHas() {
        assertThat(takeAll(tenant("ann", "shop"))).hasSize(32);
        assertThat(takeAll(tenant("bob", "shop"))).isEmpty();
        assertThat(takeAll(tenant("cy", "bank"))).hasSize(16);
    }

    @Test
    void administratorsFindTheirReserveWhenAllElseIsTaken() {
        for (int i = 0; i < 64; i++) {
            takeAll(Caller.stranger("10.0.0." + i));
        }
        assertThat(takeAll(tenant("ann", "shop"))).isEmpty();
        assertThat(takeAll(Caller.local("root", "node-1"))).hasSize(8);
    }

    @Test
    void whatIsGivenBackTwiceCountsOnce() {
        List<Shares.Held> held = takeAll(tenant("ann", "shop"));
        held.forEach(Shares.Held::close);
        held.forEach(Shares.Held::close);
        assertThat(takeAll(tenant("ann", "shop"))).hasSize(32);
    }
}
