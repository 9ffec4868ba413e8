package io.mirach.protocol.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Reservations;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.ReservationChange.Action;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReservationChangeTest {
    private static final List<Reservations.Type> TYPES = List.of(Reservations.Type.values());

    /**
     * Hosts a, b and c have the keys 1, 2 and 2. A command is host, action, key, other key and
     * type. An outcome is generation, type and registrants, with a star for holders.
     */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    a REGISTER 0 1 0                       | 4 0 a1 b2 c2
                    a REGISTER 1 9 0                       | RESERVATION_CONFLICT
                    a ACQUIRE 1 0 1, a REPLACE 1 9 0       | 4 1 a9* b2 c2
                    a REPLACE 2 9 0                        | RESERVATION_CONFLICT
                    d REPLACE - 9 0                        | 4 0 a1 b2 c2 d9
                    d UNREGISTER - 0 0                     | RESERVATION_CONFLICT
                    a UNREGISTER 2 0 0                     | RESERVATION_CONFLICT
                    a ACQUIRE 1 0 3, a UNREGISTER - 0 0    | 4 0 b2 c2
                    a ACQUIRE 1 0 5, a UNREGISTER 1 0 0    | 4 5 b2* c2*
                    d ACQUIRE 1 0 1                        | RESERVATION_CONFLICT
                    a ACQUIRE - 0 1                        | INVALID_ARGUMENT
                    a ACQUIRE 1 0 0                        | INVALID_ARGUMENT
                    a ACQUIRE 1 0 1, a ACQUIRE 1 0 1       | 3 1 a1* b2 c2
                    a ACQUIRE 1 0 1, a ACQUIRE 1 0 2       | RESERVATION_CONFLICT
                    b ACQUIRE 2 0 3, c ACQUIRE 2 0 3       | RESERVATION_CONFLICT
                    a ACQUIRE 1 0 6, b ACQUIRE 2 0 6       | 3 6 a1* b2* c2*
                    a ACQUIRE 1 0 1, b RELEASE 2 0 1       | 3 1 a1* b2 c2
                    a ACQUIRE 1 0 1, a RELEASE 1 0 2       | INVALID_ARGUMENT
                    a ACQUIRE 1 0 1, a RELEASE 2 0 1       | RESERVATION_CONFLICT
                    a ACQUIRE 1 0 5, b RELEASE 2 0 5       | 3 0 a1 b2 c2
                    a ACQUIRE 1 0 2, b CLEAR 2 0 0         | 4 0
                    d CLEAR 1 0 0                          | RESERVATION_CONFLICT
                    a PREEMPT 1 2 1                        | 4 0 a1
                    b ACQUIRE 2 0 1, a PREEMPT 1 2 2       | 4 2 a1*
                    b ACQUIRE 2 0 1, c PREEMPT 2 2 1       | 4 1 a1 c2*
                    a ACQUIRE 1 0 3, a PREEMPT 1 2 1       | 4 3 a1*
                    a ACQUIRE 1 0 3, a PREEMPT 1 1 1       | 4 1 a1* b2 c2
                    a ACQUIRE 1 0 3, b PREEMPT 2 0 3       | INVALID_ARGUMENT
                    a ACQUIRE 1 0 3, b PREEMPT 2 7 3       | RESERVATION_CONFLICT
                    a ACQUIRE 1 0 5, b PREEMPT 2 0 1       | 4 1 b2*
                    a ACQUIRE 1 0 5, b PREEMPT 2 1 1       | 4 5 b2* c2*
                    a PREEMPT 1 2 1, b PREEMPT 2 1 1       | RESERVATION_CONFLICT
                    """)
    void commandsHaveTheirEffects(String commands, String outcome) {
        assertThat(outcomeOf("a REGISTER 0 1 0, b REGISTER 0 2 0, c REGISTER 0 2 0, " + commands))
                .isEqualTo(outcome);
    }

    private static String outcomeOf(String commands) {
        Reservations now = Reservations.NONE;
        for (String command : commands.split(", ", -1)) {
            String[] words = command.split(" ", -1);
            ReservationChange change =
                    new ReservationChange(
                            Action.valueOf(words[1]),
                            new UUID(0, 1),
                            Optional.of(words[2])
                                    .filter(key -> !key.equals("-"))
                                    .map(Long::valueOf),
                            Long.parseLong(words[3]),
                            Optional.of(Integer.parseInt(words[4]))
                                    .filter(n -> n > 0)
                                    .map(n -> TYPES.get(n - 1)));
            try {
                now = change.applyTo(now, words[0]);
            } catch (MirachException e) {
                return e.code().name();
            }
        }
        return described(now);
    }

    private static String described(Reservations now) {
        return now.generation()
                + " "
                + now.type().map(type -> TYPES.indexOf(type) + 1).orElse(0)
                + now.registrants().stream()
                        .map(
                                each ->
                                        " "
                                                + each.host()
                                                + each.key()
                                                + (now.isHeldBy(each.host()) ? "*" : ""))
                        .collect(Collectors.joining());
    }
}
