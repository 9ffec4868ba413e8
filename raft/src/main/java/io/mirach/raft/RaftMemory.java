package io.mirach.raft;

import io.netty.util.internal.PlatformDependent;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Divides a node's memory among its hosts and replicas, which come and go. The parts look small
 * since G1 takes up to twice the size of a large entry. Thread-safe.
 */
public final class RaftMemory {
    /** For all hosts of this JVM. */
    public static final RaftMemory OF_PROCESS =
            new RaftMemory(Runtime.getRuntime().maxMemory(), PlatformDependent.maxDirectMemory());

    // The write buffer of a log, and what the few larger ones take on top. They count as direct
    // memory here, though the JVM does not see them.
    private static final long LOG_BUFFER_BYTES = 1280 << 10;
    private static final long LARGE_BUFFERS_BYTES = 24 << 20;
    private static final long MIN_REQUEST_BYTES = 32 << 20;

    private final long heapBytes;
    private final long directBytes;
    private final Budget entries;
    private final Budget proposals;
    private final Set<UUID> hosts = ConcurrentHashMap.newKeySet();

    public RaftMemory(long heapBytes, long directBytes) {
        this.heapBytes = heapBytes;
        this.directBytes = directBytes;
        this.entries = new Budget(heapBytes / 6);
        this.proposals = new Budget(heapBytes / 8);
    }

    /** For the entries of logs that are in memory. */
    public Budget entries() {
        return entries;
    }

    /** For commands, from their proposal until they are applied. */
    public Budget proposals() {
        return proposals;
    }

    /** How many are open; at least 1. */
    public int replicas() {
        return entries.accounts();
    }

    public void hostOpened(UUID peerId) {
        hosts.add(peerId);
    }

    public void hostClosed(UUID peerId) {
        hosts.remove(peerId);
    }

    /** How far the followers of one host may be behind in applying, before their leaders wait. */
    public long unappliedBytesPerHost() {
        return heapBytes / 8 / Math.max(1, hosts.size());
    }

    /** How many entries a log keeps, and takes between two checkpoints. Each costs 4 bytes. */
    public long keptEntriesPerReplica() {
        return Math.max(1, heapBytes / 256 / replicas());
    }

    /** What a leader may send a follower ahead of its answers. All of it can queue there. */
    public long windowBytesPerFollower() {
        return heapBytes / 6 / replicas();
    }

    /** The direct memory for the requests of clients: they and the logs share five eighths. */
    public long requestBytes() {
        return Math.max(
                MIN_REQUEST_BYTES,
                directBytes / 8 * 5 - LARGE_BUFFERS_BYTES - replicas() * LOG_BUFFER_BYTES);
    }

    /** What may wait for the socket towards one peer. A leader has about two such connections. */
    public long unsentBytesPerConnection() {
        return directBytes / 8 / (2L * replicas());
    }
}
