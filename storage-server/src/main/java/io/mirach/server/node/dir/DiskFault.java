package io.mirach.server.node.dir;

import io.mirach.protocol.MirachException;
import io.mirach.raft.NewerFormatException;
import io.mirach.server.store.failure.StoreException;
import java.io.IOException;
import java.net.BindException;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Why a data dir has ended. */
public record DiskFault(String what, Throwable cause) {
    // Java, Netty and RocksDB pass on the C library's words, and not the number.
    private static final Pattern ADDRESS =
            Pattern.compile("Address already in use|Cannot assign requested address");
    private static final Pattern SPACE =
            Pattern.compile("No space left on device|Disk quota exceeded");

    /** Whether space, descriptors, memory or a port were lacking: that says nothing of the disk. */
    boolean isShortage() {
        return isOfAddress()
                || isOfSpace()
                || causes().anyMatch(
                                each ->
                                        each instanceof OutOfMemoryError
                                                || StoreException.isShortage(each.getMessage()));
    }

    boolean isOfSpace() {
        return causes().anyMatch(each -> SPACE.matcher(each.toString()).find());
    }

    boolean isOfAddress() {
        return causes().anyMatch(
                        each ->
                                each instanceof BindException
                                        || ADDRESS.matcher(each.toString()).find());
    }

    /** A node that is too old for one of its data dirs is too old for all. */
    boolean isOfNewerRelease() {
        return NewerFormatException.in(cause).isPresent();
    }

    /** Whether a dir was refused because the node is set up wrongly, and not for its disk. */
    boolean isMistake() {
        return causes().allMatch(MirachException.class::isInstance);
    }

    /** With what the operating system said, without the layers that passed it on. */
    public String reason() {
        Throwable root = causes().reduce(cause, (outer, inner) -> inner);
        return what + ": " + Objects.requireNonNullElse(root.getMessage(), root.toString());
    }

    private Stream<Throwable> causes() {
        return Stream.iterate(cause, Objects::nonNull, Throwable::getCause);
    }

    /** Throws the cause. */
    void raise() throws IOException {
        if (cause instanceof RuntimeException unchecked) {
            throw unchecked;
        }
        throw cause instanceof IOException io ? io : new IOException(reason(), cause);
    }
}
