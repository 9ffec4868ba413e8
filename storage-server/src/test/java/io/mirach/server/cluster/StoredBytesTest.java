package io.mirach.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.server.store.StoredShares;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class StoredBytesTest {
    private static final PlacementGroupId GROUP = new PlacementGroupId(1);
    private static final StoredShares SHARES =
            new StoredShares(1, Map.of(1L, 10L, 2L, 100L), 1000, 0, 0);
    private final Map<PlacementGroupId, Map<VolumeId, StoredShares>> counted =
            Map.of(
                    GROUP,
                    LongStream.rangeClosed(1, 20_000)
                            .mapToObj(VolumeId::new)
                            .collect(Collectors.toMap(id -> id, id -> SHARES)));
    private final StoredBytes.Query query =
            new StoredBytes.Query(
                    List.of(GROUP),
                    Optional.empty(),
                    Optional.of(Set.of(new VolumeId(1))),
                    Optional.empty(),
                    Optional.empty());

    @Test
    void pagesTogetherAreTheWholeAnswer() {
        StoredBytes first = query.page(query.groups(), new VolumeId(1)).answer(counted);
        StoredBytes.Query next = query.page(query.groups(), first.next().orElseThrow());

        assertThat(first.followedBy(next.answer(counted))).isEqualTo(query.answer(counted));
        assertThat(first.followedBy(next.answer(Map.of())).groups()).isEmpty();
    }

    @Test
    void snapshotsAreToldApartOnlyWhereAsked() {
        assertThat(query.answer(counted).groups().get(0).volumes())
                .map(StoredBytes.OfVolume::shares)
                .startsWith(SHARES, new StoredShares(1, Map.of(), 1110, 0, 0));
    }
}
