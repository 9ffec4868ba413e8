package io.mirach.metrics;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What every process shows, under the names that Prometheus's clients give it. */
final class ProcessMetrics {
    private static final Path STATUS = Path.of("/proc/self/status");

    private ProcessMetrics() {}

    static void register(Metrics metrics) {
        if (ManagementFactory.getOperatingSystemMXBean()
                instanceof UnixOperatingSystemMXBean system) {
            metrics.count(
                    "process_cpu_seconds_total",
                    "Processor time that the process took.",
                    () -> system.getProcessCpuTime() / 1e9);
            metrics.gauge(
                    "process_open_fds",
                    "Open files and sockets.",
                    system::getOpenFileDescriptorCount);
            metrics.gauge(
                    "process_max_fds",
                    "How many files and sockets may be open.",
                    system::getMaxFileDescriptorCount);
        }
        if (Files.isReadable(STATUS)) {
            metrics.gauge(
                    "process_resident_memory_bytes",
                    "Memory that the process has in use.",
                    () -> status("VmRSS"));
            metrics.gauge(
                    "process_virtual_memory_bytes",
                    "Addresses that the process has reserved.",
                    () -> status("VmSize"));
        }
    }

    private static double status(String key) {
        try {
            Matcher found =
                    Pattern.compile("(?m)^" + key + ":\\s+(\\d+) kB")
                            .matcher(Files.readString(STATUS));
            return found.find() ? Long.parseLong(found.group(1)) * 1024.0 : Double.NaN;
        } catch (IOException e) {
            return Double.NaN;
        }
    }
}
