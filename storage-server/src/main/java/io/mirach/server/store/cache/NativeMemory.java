package io.mirach.server.store.cache;

import io.netty.util.internal.PlatformDependent;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Memory outside the heap, whose pages the system provides at their first use. Java's own direct
 * buffers are filled at once, and count against the limit for requests. They serve only in a JVM
 * without the options of {@code ops/bin/mirach}.
 */
final class NativeMemory {
    static final boolean IS_LAZY =
            PlatformDependent.hasUnsafe()
                    && PlatformDependent.hasDirectBufferNoCleanerConstructor();

    private NativeMemory() {}

    /** Its content is undefined. */
    static ByteBuffer allocate(int bytes) {
        ByteBuffer memory =
                IS_LAZY
                        ? PlatformDependent.directBuffer(
                                PlatformDependent.allocateMemory(bytes), bytes)
                        : ByteBuffer.allocateDirect(bytes);
        return memory.order(ByteOrder.nativeOrder());
    }

    /** Nobody may touch it afterwards. */
    static void free(ByteBuffer memory) {
        if (IS_LAZY) {
            PlatformDependent.freeMemory(PlatformDependent.directBufferAddress(memory));
        }
    }
}
