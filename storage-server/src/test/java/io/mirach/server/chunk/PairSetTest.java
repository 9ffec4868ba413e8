package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PairSetTest {
    private static final int PAIRS = 6000;

    /** Pair n is (n / values, n mod values). With many values, those of one key span pages. */
    @ParameterizedTest(name = "{0} values for each key")
    @ValueSource(ints = {1, 7, 2000})
    void growsAndShrinksAsATreeSetDoesAndLeavesOlderVersionsAlone(int values) {
        Random random = new Random(values);
        TreeSet<Long> model = new TreeSet<>();
        PairSet set = PairSet.EMPTY;
        for (double adding : new double[] {0.9, 0.1, 0.5, 0, 0, 0, 0.9}) {
            PairSet older = set;
            List<Long> olderModel = List.copyOf(model);
            for (int i = 0; i < 4 * PAIRS; i++) {
                long pair = random.nextInt(PAIRS);
                if (random.nextDouble() < adding) {
                    model.add(pair);
                    set = set.plus(pair / values, pair % values);
                } else {
                    model.remove(pair);
                    set = set.minus(pair / values, pair % values);
                }
            }
            assertThat(pairs(older, values)).isEqualTo(olderModel);
            assertThat(pairs(set, values)).isEqualTo(List.copyOf(model));
            for (long key = 0; key <= PAIRS / values; key++) {
                assertThat(set.valuesOf(key))
                        .isEqualTo(
                                model.subSet(key * values, (key + 1) * values).stream()
                                        .mapToLong(pair -> pair % values)
                                        .toArray());
            }
        }
    }

    private static List<Long> pairs(PairSet set, int values) {
        List<Long> pairs = new ArrayList<>();
        set.forEach((key, value) -> pairs.add(key * values + value));
        return pairs;
    }
}
