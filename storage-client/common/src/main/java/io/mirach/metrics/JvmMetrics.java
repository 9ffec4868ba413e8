package io.mirach.metrics;

import com.codahale.metrics.Gauge;
import com.codahale.metrics.Metric;
import com.codahale.metrics.jvm.CachedThreadStatesGaugeSet;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ClassLoadingMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryUsage;
import java.lang.management.RuntimeMXBean;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * What every Java program shows, under the names that Prometheus's own client for Java gives it:
 * the usual dashboards work.
 */
final class JvmMetrics {
    private final Metrics metrics;

    private JvmMetrics(Metrics metrics) {
        this.metrics = metrics;
    }

    static void register(Metrics metrics) {
        JvmMetrics jvm = new JvmMetrics(metrics);
        jvm.memory();
        jvm.pools();
        jvm.buffers();
        jvm.classes();
        jvm.collectors();
        jvm.threads();
        jvm.runtime();
    }

    private void memory() {
        MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
        usage("jvm_memory", "Memory", memory::getHeapMemoryUsage, "area", "heap");
        usage("jvm_memory", "Memory", memory::getNonHeapMemoryUsage, "area", "nonheap");
        metrics.gauge(
                "jvm_memory_objects_pending_finalization",
                "Objects that wait for their finalizer.",
                memory::getObjectPendingFinalizationCount);
    }

    /** Four gauges. */
    private void usage(String name, String what, Supplier<MemoryUsage> usage, String... labels) {
        Map<String, Function<MemoryUsage, Long>> kinds =
                Map.of(
                        "used", MemoryUsage::getUsed,
                        "committed", MemoryUsage::getCommitted,
                        "max", MemoryUsage::getMax,
                        "init", MemoryUsage::getInit);
        kinds.forEach(
                (kind, bytes) ->
                        metrics.gauge(
                                name + "_" + kind + "_bytes",
                                what + " of the JVM: " + kind + " bytes.",
                                () -> bytes.apply(usage.get()),
                                labels));
    }

    private void pools() {
        AllocatedBytes allocated = AllocatedBytes.watch();
        for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
            String name = pool.getName();
            usage("jvm_memory_pool", "A memory pool", pool::getUsage, "pool", name);
            if (pool.getCollectionUsage() != null) {
                usage(
                        "jvm_memory_pool_collection",
                        "A memory pool after its last collection",
                        pool::getCollectionUsage,
                        "pool",
                        name);
            }
            metrics.count(
                    "jvm_memory_pool_allocated_bytes_total",
                    "Bytes allocated in a memory pool, as of the last collection.",
                    () -> allocated.in(name),
                    "pool",
                    name);
        }
    }

    private void buffers() {
        for (BufferPoolMXBean pool : ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class)) {
            String name = pool.getName();
            metrics.gauge(
                    "jvm_buffer_pool_used_bytes",
                    "Bytes in use of a pool of buffers.",
                    pool::getMemoryUsed,
                    "pool",
                    name);
            metrics.gauge(
                    "jvm_buffer_pool_capacity_bytes",
                    "Bytes of all buffers of a pool.",
                    pool::getTotalCapacity,
                    "pool",
                    name);
            metrics.gauge(
                    "jvm_buffer_pool_used_buffers",
                    "Buffers of a pool.",
                    pool::getCount,
                    "pool",
                    name);
        }
    }

    private void classes() {
        ClassLoadingMXBean classes = ManagementFactory.getClassLoadingMXBean();
        metrics.gauge(
                "jvm_classes_currently_loaded",
                "Classes that are loaded now.",
                classes::getLoadedClassCount);
        metrics.count(
                "jvm_classes_loaded_total",
                "Classes that were loaded since the start.",
                classes::getTotalLoadedClassCount);
        metrics.count(
                "jvm_classes_unloaded_total",
                "Classes that were unloaded since the start.",
                classes::getUnloadedClassCount);
        metrics.count(
                "jvm_compilation_time_seconds_total",
                "Time that compilers took.",
                () -> ManagementFactory.getCompilationMXBean().getTotalCompilationTime() / 1e3);
    }

    private void collectors() {
        for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
            metrics.summary(
                    "jvm_gc_collection_seconds",
                    "Collections by a garbage collector.",
                    collector::getCollectionCount,
                    () -> collector.getCollectionTime() / 1e3,
                    "gc",
                    collector.getName());
        }
    }

    private void threads() {
        // Looking through all threads is dear, so one look serves a scrape.
        Map<String, Metric> seen =
                new CachedThreadStatesGaugeSet(500, TimeUnit.MILLISECONDS).getMetrics();
        var beans = ManagementFactory.getThreadMXBean();
        thread("current", "Threads that live now.", seen.get("count"));
        thread("daemon", "Daemon threads.", seen.get("daemon.count"));
        thread("peak", "The most threads that lived at a time.", seen.get("peak.count"));
        metrics.count(
                "jvm_threads_started_total",
                "Threads that were started.",
                beans::getTotalStartedThreadCount);
        thread("deadlocked", "Threads that wait for each other.", seen.get("deadlock.count"));
        metrics.gauge(
                "jvm_threads_deadlocked_monitor",
                "Threads that wait for each other's monitors.",
                () -> {
                    long[] found = beans.findMonitorDeadlockedThreads();
                    return found == null ? 0 : found.length;
                });
        for (Thread.State state : Thread.State.values()) {
            Gauge<?> count = gauge(seen.get(state.name().toLowerCase(Locale.ROOT) + ".count"));
            metrics.gauge(
                    "jvm_threads_state",
                    "Threads by state.",
                    () -> number(count),
                    "state",
                    state.name());
        }
        metrics.gauge("jvm_threads_state", "Threads by state.", () -> 0, "state", "UNKNOWN");
    }

    private void thread(String name, String help, Metric metric) {
        Gauge<?> gauge = gauge(metric);
        metrics.gauge("jvm_threads_" + name, help, () -> number(gauge));
    }

    private static Gauge<?> gauge(Metric metric) {
        return (Gauge<?>) metric;
    }

    private static double number(Gauge<?> gauge) {
        return ((Number) gauge.getValue()).doubleValue();
    }

    private void runtime() {
        RuntimeMXBean runtime = ManagementFactory.getRuntimeMXBean();
        metrics.gauge(
                "jvm_runtime_info",
                "Which JVM this is.",
                () -> 1,
                "runtime",
                System.getProperty("java.runtime.name", "unknown"),
                "vendor",
                System.getProperty("java.vm.vendor", "unknown"),
                "version",
                System.getProperty("java.runtime.version", "unknown"));
        metrics.gauge(
                "process_start_time_seconds",
                "When the process started, in seconds since 1970.",
                () -> runtime.getStartTime() / 1e3);
    }
}
