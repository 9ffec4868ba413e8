package io.mirach.server.node.config;

import static io.mirach.config.ConfigFile.path;
import static io.mirach.config.ConfigFile.rate;
import static io.mirach.config.ConfigFile.required;
import static io.mirach.config.ConfigFile.size;
import static io.mirach.config.ConfigFile.time;

import io.mirach.client.transport.LoopConfig;
import io.mirach.client.transport.NodeAddress;
import io.mirach.config.ConfigFile;
import io.mirach.key.TransitSettings;
import io.mirach.model.Pool;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.server.chunk.service.ChunkServiceConfig;
import io.mirach.server.cluster.AttachmentTerms;
import io.mirach.server.store.StoreConfig;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads a node's configuration:
 *
 * <pre>{@code
 * name: node-1
 * data-dirs: [/var/lib/mirach/disk-1]
 * device-class: ssd                  # of its disks; pools choose by it
 * device-classes: {/var/lib/mirach/disk-1: nvme}   # of single ones
 * native-address: 10.0.0.1:7481
 * http-address: 10.0.0.1:7480
 * raft-address: 10.0.0.1:7482        # of the first data dir; the others take the ports after it
 * state-dir: /var/lib/mirach/node    # its key and admin socket; needed for a closed cluster
 * audit-syslog: 127.0.0.1:514        # gets the audit log by TCP
 * transit:                           # Vault or OpenBao, for encrypted projects
 *   address: https://vault.example.org:8200
 *   token-file: /etc/mirach/node-vault.token
 * zone: zone-a                       # failure domains; may be left out
 * rack: rack-1
 * labels: {disk: nvme}
 * attachment-term: 30s               # a gateway unheard for so long may lose its volumes to another
 * replace-after: 10m                 # a node away for so long loses its replicas to others; 0s: never.
 *                                    #   The same on all nodes: the meta leader's counts
 * scrub-every: 7d                    # all blocks are read, all replicas compared; 0s: only when
 *                                    #   asked. The same on all nodes
 * trash-keep: 7d                     # deleted volumes can be restored for so long; 0s: not at all.
 *                                    #   The same on all nodes
 * endpoints: [10.0.0.2:7480]         # HTTP addresses of nodes, for when all have new addresses
 * limits:                            # all with defaults
 *   block-cache: 32MiB               # keys and indexes; without it by the disks' size
 *   read-cache: 1GiB                 # blocks that were read; without it by the machine's memory
 *   write-buffers: 128MiB            # blocks not yet in a file; the same
 *   raft-queue: 32MiB                # per placement group: writes that wait for the log
 *   raft-log: 256MiB                 # per placement group: log kept for replicas that lag; without
 *                                    #   it up to 256MiB, and 5 % of the disk over all groups
 *   backfill-rate: 1GiB              # per second: all copies to this node; or unlimited
 *   scrub-rate: 32MiB                # per second and data dir; without it more on large disks
 *   merge-rate: 16MiB                # per second: blocks copied to merge deleted snapshots, and to
 *                                    #   free clones of their parents, in the groups it leads;
 *                                    #   without it 16MiB for each data dir
 *   reclaim-rate: 32MiB              # per second and data dir: blocks moved to give the space of
 *                                    #   deleted ones back; as fast as it goes while room is scarce
 *   defragment-after: 1h             # an idle disk rewrites scattered data of this age; 0s: never
 *   writes-in-flight: 32MiB          # per placement group: writes not yet answered
 *   write-share: 192KiB              # per volume, while others write a little to this node: writes
 *                                    #   under way; less is better for the others, more for this one
 *   reader-threads: 8                # per data dir
 *   queued-reads: 2048
 *   threads: 2                       # event loops; default: by cores and data dirs
 *   busy-poll: true                  # they look for work a little before they sleep
 * }</pre>
 *
 * Whatever is wrong fails with INVALID_CONFIG and names the file and the key.
 */
public final class NodeConfigFile {
    /** The file as it is written. */
    record Content(
            String name,
            List<String> dataDirs,
            String deviceClass,
            Map<String, String> deviceClasses,
            String nativeAddress,
            String httpAddress,
            String raftAddress,
            String zone,
            String rack,
            Map<String, String> labels,
            String attachmentTerm,
            String replaceAfter,
            String scrubEvery,
            String trashKeep,
            List<String> endpoints,
            String stateDir,
            String auditSyslog,
            Boolean refuseOtherUsers,
            TransitSettings transit,
            Limits limits) {}

    /** The part under {@code limits}. */
    record Limits(
            @Nullable String blockCache,
            @Nullable String readCache,
            @Nullable String writeBuffers,
            @Nullable String raftQueue,
            @Nullable String raftLog,
            @Nullable String backfillRate,
            @Nullable String scrubRate,
            @Nullable String mergeRate,
            @Nullable String reclaimRate,
            @Nullable String defragmentAfter,
            @Nullable String writesInFlight,
            @Nullable String writeShare,
            @Nullable Integer readerThreads,
            @Nullable Integer queuedReads,
            @Nullable Integer threads,
            @Nullable Boolean busyPoll) {
        static final Limits NONE =
                new Limits(
                        null, null, null, null, null, null, null, null, null, null, null, null,
                        null, null, null, null);
    }

    private NodeConfigFile() {}

    public static NodeConfig read(Path file) {
        return ConfigFile.read(file, Content.class, content -> configOf(content, file));
    }

    private static NodeConfig configOf(Content content, Path file) {
        Limits limits = Optional.ofNullable(content.limits()).orElse(Limits.NONE);
        Map<String, String> labels = Optional.ofNullable(content.labels()).orElse(Map.of());
        if (labels.values().stream().anyMatch(Objects::isNull)) {
            throw new IllegalArgumentException("labels: every label needs a value");
        }
        return new NodeConfig(
                required("name", content.name()),
                required("data-dirs", content.dataDirs()).stream()
                        .map(text -> path("data-dirs", text))
                        .toList(),
                address("native-address", content.nativeAddress()),
                address("http-address", content.httpAddress()),
                address("raft-address", content.raftAddress()),
                Optional.ofNullable(content.zone()).orElse(""),
                Optional.ofNullable(content.rack()).orElse(""),
                labels,
                storeOf(limits),
                chunksOf(limits, content.dataDirs().size()),
                replicationOf(content, limits),
                new LoopConfig(
                        Optional.ofNullable(limits.threads())
                                .orElse(
                                        NodeCapacity.eventLoops(
                                                Runtime.getRuntime().availableProcessors(),
                                                content.dataDirs().size())),
                        Optional.ofNullable(limits.busyPoll())
                                .orElse(LoopConfig.DEFAULT_BUSY_POLL)),
                time("attachment-term", content.attachmentTerm(), AttachmentTerms.DEFAULT_TERM),
                time("trash-keep", content.trashKeep(), NodeConfig.DEFAULT_TRASH_KEEP),
                Optional.ofNullable(content.endpoints()).orElse(List.of()).stream()
                        .flatMap(text -> endpoints(text).stream())
                        .toList(),
                new SecurityConfig(
                        Optional.ofNullable(content.stateDir())
                                .map(text -> path("state-dir", text)),
                        Optional.ofNullable(content.auditSyslog())
                                .map(text -> address("audit-syslog", text)),
                        Optional.ofNullable(content.transit())
                                .map(written -> written.keys("transit")),
                        refusesOtherUsers(content)),
                classesOf(content, file));
    }

    /** On loopback, a cluster can be without authentication although nobody has asked for that. */
    private static boolean refusesOtherUsers(Content content) {
        return Objects.requireNonNullElse(
                content.refuseOtherUsers(),
                content.stateDir() == null
                        && address("http-address", content.httpAddress()).isLoopback());
    }

    private static DeviceClasses classesOf(Content content, Path file) {
        List<Path> dirs =
                content.dataDirs().stream()
                        .map(text -> DeviceClasses.normal(path("data-dirs", text)))
                        .toList();
        Map<Path, String> byPath = new HashMap<>();
        Optional.ofNullable(content.deviceClasses())
                .orElse(Map.of())
                .forEach(
                        (text, name) -> {
                            Path dir = DeviceClasses.normal(path("device-classes", text));
                            String key = "device-classes: " + text;
                            if (!dirs.contains(dir)) {
                                throw new IllegalArgumentException(key + " is not in data-dirs");
                            }
                            if (byPath.put(dir, className(key, required(key, name))) != null) {
                                throw new IllegalArgumentException(key + " is named twice");
                            }
                        });
        return new DeviceClasses(
                byPath,
                className(
                        "device-class",
                        Optional.ofNullable(content.deviceClass()).orElse(Pool.DEFAULT_CLASS)),
                Optional.of(file));
    }

    private static String className(String key, String name) {
        try {
            return Pool.checkName("class", name);
        } catch (IllegalArgumentException malformed) {
            throw new IllegalArgumentException(key + ": " + malformed.getMessage(), malformed);
        }
    }

    private static List<HttpEndpoint> endpoints(String text) {
        try {
            return HttpEndpoint.parseList(text);
        } catch (MirachException malformed) {
            throw new IllegalArgumentException("endpoints: " + malformed.getMessage(), malformed);
        }
    }

    private static StoreConfig storeOf(Limits limits) {
        StoreConfig defaults = StoreConfig.defaults();
        return new StoreConfig(
                size("limits.block-cache", limits.blockCache(), defaults.blockCacheBytes()),
                size("limits.read-cache", limits.readCache(), defaults.readCacheBytes()),
                size("limits.write-buffers", limits.writeBuffers(), defaults.writeBufferBytes()),
                defaults.groupWriteBufferBytes(),
                defaults.blobFileBytes(),
                defaults.backgroundJobs(),
                defaults.maxOpenFiles(),
                rate("limits.reclaim-rate", limits.reclaimRate(), defaults.reclaimBytesPerSecond()),
                time(
                        "limits.defragment-after",
                        limits.defragmentAfter(),
                        defaults.defragmentAfter()),
                defaults.flushOnClose());
    }

    private static NodeConfig.Replication replicationOf(Content content, Limits limits) {
        NodeConfig.Replication defaults = NodeConfig.Replication.DEFAULT;
        return new NodeConfig.Replication(
                size("limits.raft-queue", limits.raftQueue(), defaults.queueBytes()),
                size("limits.raft-log", limits.raftLog(), defaults.logBytes()),
                backfillRateOf(limits),
                rateIfSet("limits.scrub-rate", limits.scrubRate()),
                rateIfSet("limits.merge-rate", limits.mergeRate()),
                time("replace-after", content.replaceAfter(), defaults.replaceAfter()),
                time("scrub-every", content.scrubEvery(), defaults.scrubEvery()));
    }

    /** 0 stands for a rate that is not set, so the file may not say it. */
    private static long rateIfSet(String key, @Nullable String text) {
        long rate = rate(key, text, 0);
        if (rate == 0 && text != null) {
            throw new IllegalArgumentException(key + ": at least 1MiB");
        }
        return rate;
    }

    private static long backfillRateOf(Limits limits) {
        if ("unlimited".equals(limits.backfillRate())) {
            return Long.MAX_VALUE;
        }
        long rate = rate("limits.backfill-rate", limits.backfillRate(), 0);
        if (rate == 0 && limits.backfillRate() != null) {
            throw new IllegalArgumentException("limits.backfill-rate: at least 1MiB, or unlimited");
        }
        return rate;
    }

    private static ChunkServiceConfig chunksOf(Limits limits, int dataDirs) {
        ChunkServiceConfig defaults = ChunkServiceConfig.defaults(dataDirs);
        return new ChunkServiceConfig(
                size(
                        "limits.writes-in-flight",
                        limits.writesInFlight(),
                        defaults.maxWriteBytesInFlight()),
                size("limits.write-share", limits.writeShare(), defaults.writeShareBytes()),
                Optional.ofNullable(limits.readerThreads()).orElse(defaults.readerThreads()),
                Optional.ofNullable(limits.queuedReads()).orElse(defaults.maxQueuedReads()),
                defaults.smallReadBlocks());
    }

    private static NodeAddress address(String key, String text) {
        try {
            return NodeAddress.parse(required(key, text));
        } catch (MirachException malformed) {
            throw new IllegalArgumentException(key + ": " + malformed.getMessage(), malformed);
        }
    }
}
