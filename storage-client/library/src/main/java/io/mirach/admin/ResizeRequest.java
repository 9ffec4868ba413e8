package io.mirach.admin;

import io.mirach.model.Volume;
import java.util.Objects;

/**
 * Another size for a volume.
 *
 * @param sizeBytes a multiple of 4 KiB
 * @param shrink whether it may get smaller, and lose what is beyond the new end; may be left out
 * @param reconnect whether gateways end its NBD connections that began with another size, so that
 *     clients that connect anew learn of it; may be left out
 */
public record ResizeRequest(long sizeBytes, Boolean shrink, Boolean reconnect) {
    public ResizeRequest {
        Volume.checkSize(sizeBytes);
        shrink = Objects.requireNonNullElse(shrink, false);
        reconnect = Objects.requireNonNullElse(reconnect, false);
    }
}
