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
 */
public record Export(
        VolumeId volume,
        String gateway,
        Attachment.Mode mode,
        long order,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Audience> audience) {
    public Export {
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(gateway, "gateway");
        Objects.requireNonNull(mode, "mode");
    }

    public Export(VolumeId volume, String gateway, Attachment.Mode mode, long order) {
        this(volume, gateway, mode, order, Optional.empty());
    }
}
