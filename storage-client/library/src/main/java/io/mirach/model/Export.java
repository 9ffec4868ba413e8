package io.mirach.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Objects;
import java.util.Optional;

/**
 * The order that a gateway offers a volume over NBD ({@code mirach attach}); the gateway follows
 * it.
 *
 * @param order grows with every order: one that is given again is another one
 * @param audience empty if whoever reaches the gateway may open it; from level 3 on
 * @param tenant the project whose user gave the order; empty for an operator's, and below level 4
 */
public record Export(
        VolumeId volume,
        String gateway,
        Attachment.Mode mode,
        long order,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Audience> audience,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> tenant) {
    public Export {
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(gateway, "gateway");
        Objects.requireNonNull(mode, "mode");
    }

    public Export orderedBy(String project) {
        return new Export(volume, gateway, mode, order, audience, Optional.of(project));
    }

    public Export to(Optional<Audience> others) {
        return new Export(volume, gateway, mode, order, others, tenant);
    }
}
