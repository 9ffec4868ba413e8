package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import java.util.stream.Stream;

/** Judges a {@link CheckedOrder} by the state that it is applied to. Pure. */
final class Rights {
    private Rights() {}

    /** What the change makes of the state, or a refusal if the caller has no right to it. */
    static MetaTransition apply(
            Caller caller, MetaCommand change, MetaState state, ClusterImage image) {
        MetaTransition done = change.apply(state, image);
        ClusterImage after = done.next().image().orElseThrow();
        boolean foreign =
                caller.role().isTenant()
                        && after.volumesChangedSince(image).stream()
                                .flatMap(
                                        id ->
                                                Stream.concat(
                                                        image.volumes().find(id).stream(),
                                                        after.volumes().find(id).stream()))
                                .anyMatch(volume -> !caller.isFreeToUse(volume));
        return foreign
                ? MetaTransition.refuse(
                        state,
                        ErrorCode.FORBIDDEN,
                        caller.name() + " is confined to project " + caller.tenant().orElseThrow())
                : done;
    }
}
