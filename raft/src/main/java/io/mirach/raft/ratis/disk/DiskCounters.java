package io.mirach.raft.ratis.disk;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A counter that rises while a host runs, and the highest that each of its peers has told. A host
 * tells only what it has stored. So if a peer knows a higher one, its disk has gone back in time.
 * The file has a CRC32C, and then a line for each host. Thread-safe, but for {@link #store}.
 */
@NullMarked
public final class DiskCounters {
    private static final Logger LOG = LoggerFactory.getLogger(DiskCounters.class);

    private final Path file;
    private final UUID self;
    // For this host itself, the highest that it has stored or that a peer knows.
    private final Map<UUID, Long> highest = new ConcurrentHashMap<>();
    private volatile long own;
    // Until the counter rises again. A bad sector must not keep a sound group from electing.
    private volatile boolean damaged;

    private DiskCounters(Path file, UUID self) {
        this.file = file;
        this.self = self;
    }

    /** Blocks. Without a file it is zero, as in a snapshot from before the first count. */
    public static DiskCounters open(Path file, UUID self) throws IOException {
        DiskCounters counters = new DiskCounters(file, self);
        byte[] content = StoredFile.read(file).flatMap(CheckedCopy::unwrap).orElse(new byte[0]);
        for (String line : new String(content, US_ASCII).lines().toList()) {
            String[] words = line.split(" ", 2);
            counters.heard(UUID.fromString(words[0]), Long.parseLong(words[1]));
        }
        if (content.length == 0 && !Files.notExists(file)) {
            LOG.warn("{} is damaged, and will be written again", file);
            counters.damaged = true;
        }
        counters.own = counters.of(self);
        return counters;
    }

    public long own() {
        return own;
    }

    public long of(UUID host) {
        return highest.getOrDefault(host, 0L);
    }

    /** A peer has told its own counter, or what it knows of this host's. */
    public void heard(UUID host, long counter) {
        highest.merge(host, counter, Math::max);
    }

    public boolean wentBack() {
        return !damaged && of(self) > own;
    }

    /**
     * Blocks.
     *
     * @param rises false while this host may lack entries: rising would hide that it went back
     */
    public void store(boolean rises) throws IOException {
        if (damaged && !rises) {
            return;
        }
        long next = rises ? of(self) + 1 : own;
        Map<UUID, Long> all = new HashMap<>(highest);
        all.put(self, next);
        StringBuilder text = new StringBuilder();
        all.forEach((host, counter) -> text.append(host).append(' ').append(counter).append('\n'));
        StoredFile.replace(file, CheckedCopy.wrap(text.toString().getBytes(US_ASCII)));
        own = next;
        heard(self, next);
        damaged = false;
    }
}
