package io.mirach.protocol.cluster;

import io.mirach.model.VolumeId;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** Asks the meta leader for the data key of an encrypted volume. */
@NullMarked
public record GetDataKey(VolumeId volume) {
    public GetDataKey {
        Objects.requireNonNull(volume, "volume");
    }

    /**
     * @param hex the key itself
     */
    public record Reply(String hex) {
        @Override
        public String toString() {
            return "GetDataKey.Reply";
        }
    }
}
