package io.mirach.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class IdTrieTest {
    @Test
    void everyVersionAgreesWithASortedMapAndTellsHowItDiffersFromAnyOther() {
        Random random = new Random(1);
        List<IdTrie<Integer>> tries = new ArrayList<>(List.of(new IdTrie<>()));
        List<Map<Long, Integer>> maps = new ArrayList<>(List.of(Map.of()));
        for (int step = 0; step < 2000; step++) {
            long id =
                    (Long.MAX_VALUE >>> (62 - random.nextInt(1 + Math.min(62, step / 10))))
                            ^ random.nextInt(4);
            Map<Long, Integer> map = new HashMap<>(maps.get(step));
            IdTrie<Integer> trie;
            if (random.nextBoolean()) {
                map.remove(id);
                trie = tries.get(step).without(id);
            } else {
                map.put(id, step % 3);
                trie = tries.get(step).with(id, step % 3);
            }
            assertThat(trie.size()).isEqualTo(map.size());
            assertThat(trie.get(id)).isEqualTo(map.get(id));

            int other = random.nextInt(step + 1);
            List<Long> told = new ArrayList<>();
            trie.differences(tries.get(other), told::add);
            assertThat(told)
                    .isEqualTo(
                            Stream.concat(map.keySet().stream(), maps.get(other).keySet().stream())
                                    .filter(
                                            key ->
                                                    !Objects.equals(
                                                            map.get(key), maps.get(other).get(key)))
                                    .distinct()
                                    .sorted()
                                    .toList());
            tries.add(trie);
            maps.add(map);
        }
    }
}
