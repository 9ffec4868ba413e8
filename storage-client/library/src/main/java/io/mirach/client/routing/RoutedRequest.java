package io.mirach.client.routing;

import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A request to the leader of a group, whoever that is. Called on any thread. */
public interface RoutedRequest {
    Opcode opcode();

    /**
     * The body, made anew for each attempt and owned by the caller: the same request under the same
     * identity, so that attempts of which several arrive take effect once.
     */
    ByteBuf encode();

    /** An attempt has ended, and whether it took effect, or may yet, is not known. */
    default void leftUnsettled() {}

    /**
     * How long one attempt may take before the request is sent again.
     *
     * @param usual what suits block I/O
     */
    default Duration attemptTimeout(Duration usual) {
        return usual;
    }

    /** An attempt has ended. */
    default void tried(String address, long sentNanos, @Nullable Throwable failure) {}

    /** What its volume has on its way. Under back pressure, it queues only with the likes of it. */
    default long backlogBytes() {
        return 0;
    }

    /** Asked until each attempt is sent: why it is pointless to go on, if it is. */
    default Optional<MirachException> abandoned() {
        return Optional.empty();
    }
}
