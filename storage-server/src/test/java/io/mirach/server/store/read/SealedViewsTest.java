package io.mirach.server.store.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.LayerId;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SealedViewsTest {
    private static final List<LayerId> CHAIN = chain(9, 7, 5);
    private static final SealedViews.View VIEW =
            new SealedViews.View(new long[] {5}, new short[] {0, 1});

    private final SealedViews views = new SealedViews(() -> 2);

    @Test
    void aViewIsFoundUntilItsExtentChanges() {
        assertThat(VIEW.layer(0)).isZero();
        assertThat(VIEW.layer(1)).isEqualTo(5);
        views.keep(CHAIN, 1, views.token(), VIEW);
        views.keep(CHAIN, 2, views.token(), VIEW);
        views.begin(List.of(2L));
        views.end();
        assertThat(views.find(CHAIN, 1, views.token())).contains(VIEW);
        assertThat(views.find(CHAIN, 2, views.token())).isEmpty();
        assertThat(views.find(chain(9, 8, 5), 1, views.token())).isEmpty();
        views.beginAll();
        views.end();
        assertThat(views.find(CHAIN, 1, views.token())).isEmpty();
    }

    @Test
    void whatWasLookedUpBeforeAChangeIsNotKeptAfterIt() {
        long before = views.token();
        views.begin(List.of(1L));
        long during = views.token();
        views.keep(CHAIN, 1, before, VIEW);
        views.keep(CHAIN, 1, during, VIEW);
        views.end();
        views.keep(CHAIN, 1, before, VIEW);
        views.keep(CHAIN, 1, during, VIEW);
        assertThat(views.find(CHAIN, 1, views.token())).isEmpty();
    }

    @Test
    void whoHasAnOlderStateDoesNotFindAYoungerView() {
        long before = views.token();
        views.begin(List.of(1L));
        long during = views.token();
        views.end();
        views.keep(CHAIN, 1, views.token(), VIEW);
        assertThat(views.find(CHAIN, 1, before)).isEmpty();
        assertThat(views.find(CHAIN, 1, during)).isEmpty();
        assertThat(views.find(CHAIN, 1, views.token())).contains(VIEW);
    }

    @Test
    void theOneThatWasUsedLongestAgoGoesFirst() {
        views.keep(CHAIN, 1, views.token(), VIEW);
        views.keep(CHAIN, 2, views.token(), VIEW);
        assertThat(views.find(CHAIN, 1, views.token())).isPresent();
        views.keep(CHAIN, 3, views.token(), VIEW);
        assertThat(views.find(CHAIN, 2, views.token())).isEmpty();
        assertThat(views.find(CHAIN, 1, views.token())).isPresent();
        assertThat(views.find(CHAIN, 3, views.token())).isPresent();
    }

    @Test
    void aViewHoldsOnlyForTheLayersThatItWasMadeOf() {
        views.keep(CHAIN, 1, views.token(), VIEW);
        assertThat(views.find(chain(10, 7, 5), 1, views.token())).contains(VIEW);
        assertThat(views.find(chain(9, 7), 1, views.token())).isEmpty();
        assertThat(views.find(chain(9, 7, 4), 1, views.token())).isEmpty();
    }

    private static List<LayerId> chain(long... layers) {
        return LongStream.of(layers).mapToObj(LayerId::new).toList();
    }
}
