package io.mirach.server.simulation.backup;

import io.mirach.model.VolumeId;
import io.mirach.protocol.scheduler.Scheduler;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A volume as its user knows it, from its creation or promotion until it is deleted or becomes a
 * standby.
 */
final class Disk {
    final Site site;
    final VolumeId id;

    /** The first of the disks that took over from each other by promotions. */
    final Disk original;

    Content content;
    long goneAtMs = Long.MAX_VALUE;

    /**
     * Whether its site has had the chance to tell the store of its name, and whether it is gone.
     */
    boolean reported = true;

    /** A reverted cluster cannot tell the store what it has forgotten. */
    long revertedAtMs;

    /** Its user has given up what it wrote in a split brain. */
    boolean failedBack;

    /** A standby of it was promoted. */
    boolean superseded;

    /** What it held before the recoveries of its placement group since its last write. */
    private final List<Content> beforeLosses = new ArrayList<>();

    private final NavigableMap<Long, String> names = new TreeMap<>();

    Disk(Site site, VolumeId id, Optional<Disk> source) {
        this.site = site;
        this.id = id;
        this.original = source.map(disk -> disk.original).orElse(this);
        this.content = site.content(id);
        names.put(0L, site.image().volumes().get(id).name());
    }

    boolean exists() {
        return goneAtMs == Long.MAX_VALUE;
    }

    void end() {
        goneAtMs = Scheduler.wallTimeMs();
        reported = false;
    }

    void write(Content next) {
        content = next;
        beforeLosses.clear();
    }

    void goBackTo(Content left) {
        beforeLosses.add(content);
        content = left;
    }

    /** Whether a copy has all writes, or all that a recovery has left. */
    boolean isWhollyIn(Content copy) {
        return copy.equals(content) || beforeLosses.contains(copy);
    }

    void failBack() {
        end();
        failedBack = true;
    }

    void rename(String name) {
        names.put(Scheduler.wallTimeMs(), name);
        reported = false;
    }

    String name() {
        return names.lastEntry().getValue();
    }

    /** It keeps its last name when it is gone. */
    String nameAt(long atMs) {
        return names.floorEntry(atMs).getValue();
    }

    List<String> names() {
        return List.copyOf(names.values());
    }

    @Override
    public String toString() {
        return site + "/" + name() + "#" + id.value() % 1000;
    }
}
