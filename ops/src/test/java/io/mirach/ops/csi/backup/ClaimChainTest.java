package io.mirach.ops.csi.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** ops/testing/helm/check restores a claim, and has Kubernetes bind it. */
class ClaimChainTest {
    private static final List<ClaimChain> CHAINS =
            List.of(
                    chain("shop/data", "first", 100),
                    chain("shop/data", "first", 200),
                    chain("shop/data", "empty", 300),
                    chain("test/data", "other", 100));

    private static ClaimChain chain(String claim, String volume, long begunAtMs) {
        return new ClaimChain(claim, volume, UUID.randomUUID(), 1, 1, begunAtMs, begunAtMs + 50);
    }

    private static String volumeOf(String claim, String volume, boolean allKnown) {
        return ClaimChain.volumeOf(
                CHAINS, Claim.parse(claim), Optional.ofNullable(volume), allKnown);
    }

    @Test
    void aClaimThatWasCreatedAgainNeedsAChoice() {
        assertThatThrownBy(() -> volumeOf("shop/data", null, true))
                .hasMessageContainingAll("several volumes", "first", "empty");
        assertThat(volumeOf("shop/data", "first", true)).isEqualTo("first");
        assertThat(volumeOf("test/data", null, true)).isEqualTo("other");
    }

    @Test
    void aChainThatCannotBeReadNeedsAChoice() {
        assertThatThrownBy(() -> volumeOf("test/data", null, false))
                .hasMessageContaining("cannot be read");
        assertThat(volumeOf("test/data", "other", false)).isEqualTo("other");
    }

    @Test
    void anotherClaimsVolumeIsNeverTaken() {
        assertThatThrownBy(() -> volumeOf("shop/data", "other", true))
                .hasMessageContaining("no such backup");
        assertThatThrownBy(() -> volumeOf("shop/dat", null, true))
                .hasMessageContaining("no such backup");
    }

    @ParameterizedTest
    @ValueSource(strings = {"data", "/data", "shop/", "a/b/c", "Shop/data", "shop/data\n"})
    void whatKubernetesWouldRefuseIsRefusedFirst(String text) {
        assertThatThrownBy(() -> Claim.parse(text)).hasMessageContaining("not a claim");
    }
}
