package io.mirach.server.simulation.backup;

import io.mirach.protocol.scheduler.Scheduler;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What a user may be given who asks at one site and moment. It goes by the {@link Ledger} alone,
 * and allows every answer that is a fair reading of the request. Each check throws an
 * AssertionError.
 */
final class Entitlement {
    static final long NEWEST = Long.MAX_VALUE;

    private final Ledger ledger;
    private final Site site;
    private final long askedAtMs = Scheduler.wallTimeMs();

    Entitlement(Ledger ledger, Site site) {
        this.ledger = ledger;
        this.site = site;
    }

    @SuppressWarnings("AnnotateFormatMethod") // The annotation is not among the dependencies.
    static void require(boolean holds, String violation, Object... details) {
        if (!holds) {
            throw new AssertionError(violation.formatted(details));
        }
    }

    private Stream<Taken> promised(long untilMs) {
        return ledger.promised(askedAtMs).stream().filter(each -> each.atMs <= untilMs);
    }

    void requireBytes(Taken backup, String volume) {
        Content found = site.content(site.idOf(volume));
        require(
                found.equals(backup.content),
                "wrong bytes: %s has %s, but %s had %s",
                volume,
                found,
                backup,
                backup.content);
    }

    void requireNewest(Taken given, long untilMs, Predicate<Taken> among) {
        require(given.atMs <= untilMs, "too new: %s", given);
        List<Taken> newer =
                promised(untilMs).filter(among).filter(each -> each.atMs > given.atMs).toList();
        require(newer.isEmpty(), "old data: got %s, but there is %s", given, newer);
    }

    /** With a time, the name may mean the volume that had it then, or the one that has it now. */
    void requireNamed(Taken given, String name, long untilMs) {
        Disk disk = given.disk;
        require(
                ledger.disks.stream()
                        .anyMatch(
                                each ->
                                        each.original.equals(disk.original)
                                                && each.names().contains(name)),
                "wrong volume: %s never had the name",
                given);
        requireNewest(
                given,
                untilMs,
                other ->
                        other.id.chain().equals(given.id.chain())
                                || (other.disk.equals(disk)
                                        && disk.name().equals(name)
                                        && !isForgotten(other)));
        List<Taken> better = rivals(given, name, untilMs, NEWEST);
        require(
                better.isEmpty() || rivals(given, name, untilMs, untilMs).isEmpty(),
                "wrong volume: got %s, but there is %s",
                given,
                better);
    }

    /**
     * A reverted site restores the history that its volume now has, and only warns of a lost chain.
     */
    private boolean isForgotten(Taken backup) {
        return backup.disk.site.equals(site)
                && site.reports().chains().stream()
                        .noneMatch(chain -> chain.id().equals(backup.id.chain()));
    }

    /** The backups of other disks with a better claim to the name at that time. */
    private List<Taken> rivals(Taken given, String name, long untilMs, long namedAtMs) {
        Disk own = given.disk;
        return promised(untilMs)
                .filter(other -> other.disk.nameAt(namedAtMs).equals(name))
                .filter(other -> !other.disk.equals(own) && isKnown(other.disk))
                .filter(
                        other ->
                                isKnown(own)
                                        || (own.site.equals(other.disk.site)
                                                && other.disk.exists()))
                .filter(
                        other -> {
                            long ownUntilMs = Math.min(own.goneAtMs, namedAtMs);
                            boolean hasName = own.nameAt(namedAtMs).equals(name);
                            if (hasName && own.site.equals(site) && ownUntilMs == namedAtMs) {
                                // A site's own volume comes before all others.
                                return false;
                            }
                            return other.disk.original.equals(own.original)
                                    ? other.atMs > given.atMs
                                            && !(other.disk.failedBack
                                                    && own.goneAtMs > other.disk.goneAtMs)
                                            && !other.content.equals(given.content)
                                    : !hasName
                                            || Math.min(other.disk.goneAtMs, namedAtMs)
                                                    >= ownUntilMs;
                        })
                .toList();
    }

    /** Whether this site can know what has become of a disk. */
    private boolean isKnown(Disk disk) {
        return promised(NEWEST)
                        .anyMatch(each -> each.disk.equals(disk) && each.atMs > disk.revertedAtMs)
                && (disk.reported || disk.site.equals(site));
    }

    /** Whether only one volume ever had the name, still has it, and has sound backups. */
    boolean isPlain(String name, long untilMs) {
        List<Disk> named =
                ledger.disks.stream().filter(disk -> disk.names().contains(name)).toList();
        Disk disk = named.get(0);
        return named.size() == 1
                && disk.name().equals(name)
                && disk.revertedAtMs == 0
                && isKnown(disk)
                && promised(untilMs).anyMatch(each -> each.disk.equals(disk))
                && ledger.all().stream()
                        .filter(each -> each.disk.original.equals(disk.original))
                        .allMatch(
                                each ->
                                        each.disk.equals(disk)
                                                && !each.removed
                                                && !ledger.bucket.hasDamageIn(each.id.chain()));
    }

    void requireOneInstant(List<Taken> given) {
        require(
                given.stream().map(each -> each.atMs).distinct().count() <= 1,
                "not of one instant: %s",
                given);
    }

    /**
     * Returns whether a loss was excused: a reverted source no longer knows that it was demoted.
     */
    boolean requireLossless(List<Taken> given) {
        for (Taken backup : given) {
            require(
                    given.containsAll(backup.set),
                    "lossless, but a volume is missing: got %s of %s",
                    given,
                    backup.set);
            require(
                    backup.disk.revertedAtMs > backup.atMs
                            || backup.disk.isWhollyIn(backup.content),
                    "lossless, but writes are lost: %s has %s, and its source %s",
                    backup,
                    backup.content,
                    backup.disk.content);
        }
        return given.stream().anyMatch(backup -> !backup.disk.isWhollyIn(backup.content));
    }
}
