package io.mirach.server.node;

import static io.mirach.server.metadata.MetaFixtures.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.server.metadata.MetaFixtures;
import org.junit.jupiter.api.Test;

class SecurityServicesTest {
    private final ClusterImage image =
            MetaFixtures.after(MetaFixtures.form()).image().orElseThrow();

    /** The second node to join lacks the key of the third, which may be the first leader. */
    @Test
    void aMemberAsksTheOthersForTheTrustAndNeverItself() {
        assertThat(SecurityServices.tellers(image, node(2).name()))
                .containsExactly(node(1).nativeAddress(), node(3).nativeAddress());
    }

    @Test
    void aNodeThatIsNotInTheMapYetAsksAll() {
        assertThat(SecurityServices.tellers(image, node(4).name())).hasSize(3);
    }
}
