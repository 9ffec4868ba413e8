package io.mirach.metrics;

import com.sun.management.GarbageCollectionNotificationInfo;
import com.sun.management.GcInfo;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.util.HashMap;
import java.util.Map;
import javax.management.Notification;
import javax.management.NotificationEmitter;
import javax.management.openmbean.CompositeData;

/** How much was ever allocated in each memory pool, as of its last collection. Thread-safe. */
final class AllocatedBytes {
    private final Map<String, Long> usedAtLast = new HashMap<>();
    private final Map<String, Long> allocated = new HashMap<>();

    private AllocatedBytes() {}

    /** Hears of each collection from now on. */
    static AllocatedBytes watch() {
        AllocatedBytes bytes = new AllocatedBytes();
        for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
            if (collector instanceof NotificationEmitter emitter) {
                emitter.addNotificationListener((event, nothing) -> bytes.heard(event), null, null);
            }
        }
        return bytes;
    }

    private void heard(Notification event) {
        if (event.getType()
                .equals(GarbageCollectionNotificationInfo.GARBAGE_COLLECTION_NOTIFICATION)) {
            GcInfo collection =
                    GarbageCollectionNotificationInfo.from((CompositeData) event.getUserData())
                            .getGcInfo();
            collected(collection.getMemoryUsageBeforeGc(), collection.getMemoryUsageAfterGc());
        }
    }

    private synchronized void collected(
            Map<String, MemoryUsage> before, Map<String, MemoryUsage> after) {
        before.forEach(
                (pool, usage) -> {
                    long then = usedAtLast.getOrDefault(pool, 0L);
                    long now = after.get(pool).getUsed();
                    // What the program allocated, and what the collector moved there.
                    long more =
                            Math.max(0, usage.getUsed() - then)
                                    + Math.max(0, now - usage.getUsed());
                    allocated.merge(pool, more, Long::sum);
                    usedAtLast.put(pool, now);
                });
    }

    synchronized long in(String pool) {
        return allocated.getOrDefault(pool, 0L);
    }
}
