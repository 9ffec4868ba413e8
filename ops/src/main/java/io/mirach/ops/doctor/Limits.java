package io.mirach.ops.doctor;

import com.sun.management.UnixOperatingSystemMXBean;
import io.mirach.cli.ByteSize;
import io.mirach.ops.doctor.Finding.Check;
import io.mirach.server.store.StoreMemory;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The memory and file descriptors that a service gets. Its needs are those of docs/requirements.md.
 */
record Limits(String service, Limit memory, Limit descriptors) {
    private static final long MIB = 1 << 20;
    private static final long ADVISED_DESCRIPTORS = 10_000;
    // The jars alone take half of these.
    private static final long MIN_DESCRIPTORS = 256;

    /** A limit, what sets it, and how to raise it. */
    record Limit(long value, String source, String remedy) {}

    /** Without a systemd unit, a service inherits the limits of the shell, as this process has. */
    static Limits of(String service, Programs systemd) {
        UnixOperatingSystemMXBean system =
                (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        Limit memory =
                new Limit(
                        system.getTotalMemorySize(),
                        "this machine or container",
                        "add memory; see docs/requirements.md");
        String unit = service + ".service";
        Map<String, String> settings = settings(unit, systemd);
        Limit descriptors =
                limit(unit, settings, "LimitNOFILE")
                        .orElse(
                                new Limit(
                                        system.getMaxFileDescriptorCount(),
                                        "ulimit -n",
                                        "run 'ulimit -n 65536' as root before you start the service"));
        // The limits of the enclosing slices apply as well.
        while (!settings.isEmpty()) {
            for (String key : List.of("MemoryMax", "MemoryHigh")) {
                Limit other = limit(unit, settings, key).orElse(memory);
                memory = other.value() <= memory.value() ? other : memory;
            }
            unit = settings.getOrDefault("Slice", "");
            settings = unit.isEmpty() ? Map.of() : settings(unit, systemd);
        }
        return new Limits(service, memory, descriptors);
    }

    private static Map<String, String> settings(String unit, Programs systemd) {
        Map<String, String> settings =
                systemd.properties(unit, "LoadState,Slice,MemoryMax,MemoryHigh,LimitNOFILE");
        return "loaded".equals(settings.get("LoadState")) ? settings : Map.of();
    }

    private static Optional<Limit> limit(String unit, Map<String, String> settings, String key) {
        return Optional.ofNullable(settings.get(key))
                .map(
                        value ->
                                new Limit(
                                        value.matches("\\d{1,18}")
                                                ? Long.parseLong(value)
                                                : Long.MAX_VALUE,
                                        key + " of " + unit,
                                        "raise "
                                                + key
                                                + " with 'systemctl edit "
                                                + unit
                                                + "', and restart the service"));
    }

    /**
     * The default read cache, and what grows with the disks, shrink with the memory. So only a
     * configured read cache counts.
     */
    List<Finding> checkNode(int dataDirs, long configuredCacheBytes) {
        return List.of(
                checkMemory(StoreMemory.leastNodeBytes(dataDirs) + configuredCacheBytes, 256 * MIB),
                checkDescriptors());
    }

    List<Finding> checkGateway() {
        return List.of(checkMemory(768 * MIB, 128 * MIB), checkDescriptors());
    }

    private Finding checkMemory(long loadedBytes, long idleBytes) {
        String detail =
                "%s allows %s, and the service needs %s under load"
                        .formatted(
                                memory.source(),
                                ByteSize.format(memory.value()),
                                ByteSize.format(loadedBytes));
        return memory.value() >= loadedBytes
                ? Check.MEMORY.ok(service, detail)
                : Check.MEMORY
                        .warn(service, detail, memory.remedy())
                        .errorIf(memory.value() < idleBytes);
    }

    private Finding checkDescriptors() {
        long most = descriptors.value();
        String detail =
                descriptors.source()
                        + " allows "
                        + (most == Long.MAX_VALUE ? "any number of" : most)
                        + " open files";
        return most >= ADVISED_DESCRIPTORS
                ? Check.DESCRIPTORS.ok(service, detail)
                : Check.DESCRIPTORS
                        .warn(
                                service,
                                detail + ", and the service may need " + ADVISED_DESCRIPTORS,
                                descriptors.remedy())
                        .errorIf(most < MIN_DESCRIPTORS);
    }
}
