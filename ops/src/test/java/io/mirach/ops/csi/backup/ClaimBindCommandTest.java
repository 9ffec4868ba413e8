package io.mirach.ops.csi.backup;

import static io.mirach.ops.csi.backup.ClaimBindCommand.choose;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class ClaimBindCommandTest {
    private static final Optional<Claim> NONE = Optional.empty();
    private static final Optional<Claim> SHOP = Optional.of(Claim.parse("shop/data"));
    private static final Optional<Claim> BANK = Optional.of(Claim.parse("bank/data"));

    @Test
    void theVolumeOfAnotherClaimNeedsForce() {
        assertThatThrownBy(() -> choose("v", SHOP, BANK, false))
                .hasMessageContaining("name the claim bank/data");
        assertThat(choose("v", SHOP, BANK, true)).isEqualTo(SHOP.get());
    }

    @Test
    void theArgumentOrTheTagsNameTheClaim() {
        assertThat(choose("v", SHOP, NONE, false)).isEqualTo(SHOP.get());
        assertThat(choose("v", NONE, SHOP, false)).isEqualTo(SHOP.get());
        assertThat(choose("v", SHOP, SHOP, false)).isEqualTo(SHOP.get());
        assertThatThrownBy(() -> choose("v", NONE, NONE, true))
                .hasMessageContaining("name no claim");
    }
}
