package io.mirach.server.store;

import com.sun.management.UnixOperatingSystemMXBean;
import io.mirach.server.store.cache.ReadCache;
import io.netty.util.internal.PlatformDependent;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * What this process may use.
 *
 * @param memoryBytes in all
 * @param readCacheBytes the read cache's default
 */
@NullMarked
record ProcessLimits(
        long memoryBytes, long heapBytes, long directBytes, long readCacheBytes, long descriptors) {
    private static final String UNIFIED = "0::/";

    static ProcessLimits read() {
        return new ProcessLimits(
                Math.min(
                        ReadCache.machineBytes(),
                        cgroupBytes(Path.of("/proc/self/cgroup"), Path.of("/sys/fs/cgroup"))),
                Runtime.getRuntime().maxMemory(),
                PlatformDependent.maxDirectMemory(),
                ReadCache.defaultBytes(),
                ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean os
                        ? os.getMaxFileDescriptorCount()
                        : Long.MAX_VALUE);
    }

    /** Java knows neither systemd's MemoryHigh, nor the limits of the enclosing slices. */
    static long cgroupBytes(Path membership, Path root) {
        long least = Long.MAX_VALUE;
        for (String line : lines(membership)) {
            if (line.startsWith(UNIFIED)) {
                for (Path group = root.resolve(line.substring(UNIFIED.length()));
                        group != null && group.startsWith(root);
                        group = group.getParent()) {
                    least = Math.min(least, limit(group.resolve("memory.max")));
                    least = Math.min(least, limit(group.resolve("memory.high")));
                }
            }
        }
        return least;
    }

    private static long limit(Path file) {
        return lines(file).stream()
                .filter(line -> line.matches("\\d{1,18}"))
                .mapToLong(Long::parseLong)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }

    private static List<String> lines(Path file) {
        try {
            return Files.readAllLines(file);
        } catch (IOException noSuchLimit) {
            return List.of();
        }
    }
}
