package io.mirach.server.metadata.trust;

import static io.mirach.server.TestRecords.grantOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DisabledAccessTest {
    private static final Grant GATEWAY = grant(Role.GATEWAY, "hv");

    private final Security recovered =
            Security.of(
                            new UUID(0, 1),
                            true,
                            new Authority("", "", "", Optional.empty()),
                            Map.of(
                                    "n",
                                    Grant.ofNode("a"),
                                    "g",
                                    GATEWAY,
                                    "c",
                                    grant(Role.CLIENT, "qemu"),
                                    "p",
                                    grant(Role.PLATFORM, "cinder", "cloud")))
                    .withOnlyNodesEnabled();

    private static Grant grant(Role role, String name, String... projects) {
        return grantOf(role, name, List.of(projects), List.of(), 0);
    }

    @Test
    void whatIsRevokedMeanwhileDoesNotReturn() {
        Security confirmed = recovered.revoke("client", "qemu").withAllEnabled();

        assertThat(recovered.trust().grants()).containsOnlyKeys("n");
        assertThat(confirmed.trust().grants()).containsOnlyKeys("n", "g", "p");
        assertThat(confirmed.trust().version()).isGreaterThan(recovered.trust().version());
        assertThat(confirmed.revoked()).containsOnlyKeys("c");
        assertThat(confirmed.disabled()).isEmpty();
    }

    @Test
    void aReplacedKeyDoesNotReturn() {
        assertThat(recovered.grant("new", GATEWAY, true, 0).withAllEnabled().trust().grants())
                .containsOnlyKeys("n", "new", "c", "p");
    }

    @Test
    void theDisabledKeepTheirNamesAndProjects() {
        assertThatThrownBy(() -> recovered.grant("new", GATEWAY, false, 0))
                .hasMessageContaining("has a key already");
        assertThatThrownBy(() -> recovered.grant("t", grant(Role.ADMIN, "cinder"), false, 0))
                .hasMessageContaining("is platform");
        assertThatThrownBy(() -> TrustRules.requireNoMembers(recovered, "cloud"))
                .hasMessageContaining("has access");
    }
}
