package io.mirach.admin;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Where an {@link AdminClient} sends its calls. */
sealed interface Doors permits NodePorts, AdminSocket {
    String IF_MATCH = "If-Match";

    /** One of them. Its {@code toString} names it. */
    interface Door {
        /** Blocks. Fails with ConnectException if it could not connect. */
        Answer send(AdminCall call, Optional<Long> ifMatch, byte[] body, Duration timeout)
                throws IOException;

        /** Whether its last request got an answer. */
        default boolean hasAnswered() {
            return false;
        }
    }

    /** In the order in which they are tried. */
    List<Door> all();

    /** Fails with UNAUTHENTICATED if these are no ports of nodes. */
    NodePorts ports();

    /** What to do if none answers. */
    String remedy();
}
