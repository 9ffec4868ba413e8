package io.mirach.server.metadata.backup;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.Candidate;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.ClusterImage;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.ChainRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Derives what a store should record about a chain. It compares states, so no command has to
 * announce a rename, a deletion or an end. Pure.
 */
public record Descriptions(Backups backups, ClusterImage image, long nowMs) {
    // Of each list in a record. Earlier records have the rest.
    private static final int MAX_ENTRIES = 32;

    /** Whether the store lacks the chain's present record. */
    public boolean isDue(Chain chain) {
        return chain.key().isPresent()
                && chain.described()
                        .filter(
                                last ->
                                        last.stored()
                                                && last.record().status().equals(status(chain)))
                        .isEmpty();
    }

    /** For the job that logs and writes the present record. */
    public BackupJob.Description next(Chain chain) {
        return description(chain, of(chain));
    }

    /** For a backup, which logs no record. */
    public BackupJob.Description last(Chain chain) {
        return description(chain, logged(chain).orElseGet(() -> of(chain)));
    }

    private BackupJob.Description description(Chain chain, ChainRecord record) {
        Stream<Long> running =
                backups.scheduleOf(chain.id()).stream()
                        .flatMap(schedule -> schedule.uploads().stream())
                        .map(upload -> upload.backup().lockedUntilMs());
        return new BackupJob.Description(
                record,
                logged(chain).map(ChainRecord::atMs).orElse(0L),
                Stream.concat(running, chain.kept().stream().map(Chain.Kept::lockedUntilMs))
                        .reduce(0L, Math::max));
    }

    private static Optional<ChainRecord> logged(Chain chain) {
        return chain.described().map(Chain.Described::record);
    }

    /** Whether the chain's volume has or had this name. */
    public static boolean mentions(Chain chain, String name) {
        return chain.name().equals(name)
                || logged(chain).filter(record -> record.mentions(name)).isPresent();
    }

    public Candidate candidate(Chain chain) {
        return new Candidate(
                chain.id(),
                chain.name(),
                chain.project(),
                chain.terms(),
                newestAtMs(chain),
                Optional.of(of(chain)));
    }

    private static long newestAtMs(Chain chain) {
        return chain.newest().map(Chain.Kept::takenAtMs).orElse(chain.terms().begunAtMs());
    }

    private ChainRecord of(Chain chain) {
        ChainRecord.Status status = status(chain);
        Optional<ChainRecord> last = logged(chain);
        if (last.isPresent() && last.get().status().equals(status)) {
            return last.get();
        }
        // A first backup may have written an unlogged record in the same millisecond.
        long atMs =
                Math.max(Math.max(nowMs, newestAtMs(chain)), last.map(ChainRecord::atMs).orElse(0L))
                        + (chain.key().isPresent() ? 1 : 0);
        List<ChainRecord.FormerName> former =
                new ArrayList<>(last.map(ChainRecord::formerNames).orElse(List.of()));
        last.map(record -> record.status().name())
                .filter(name -> !name.equals(chain.name()))
                .ifPresent(name -> former.add(new ChainRecord.FormerName(name, atMs)));
        long namedAtMs = status.named() ? atMs : namedAtMs(chain);
        return new ChainRecord(
                atMs,
                last.map(ChainRecord::lineage).orElseGet(() -> lineage(chain)),
                status,
                namedAtMs,
                former.stream().skip(Math.max(0, former.size() - MAX_ENTRIES)).toList(),
                displaced(chain, namedAtMs));
    }

    private static long namedAtMs(Chain chain) {
        return logged(chain)
                .filter(record -> record.status().name().equals(chain.name()))
                .map(ChainRecord::namedAtMs)
                .orElse(0L);
    }

    private boolean isNamed(Chain chain) {
        return image.volumes()
                .find(chain.volume())
                .filter(volume -> volume.exists() && volume.name().equals(chain.name()))
                .isPresent();
    }

    private ChainRecord.Status status(Chain chain) {
        return new ChainRecord.Status(
                chain.name(),
                isNamed(chain),
                Optional.of(chain.lastNumber())
                        .filter(any -> chain.phase() != Chain.Phase.SCHEDULED),
                source(backups.followerOf(chain.volume()).stream(), chain)
                        .map(backup -> backup.id().chain()),
                backups.scheduleOf(chain.id()).stream()
                        .flatMap(schedule -> schedule.chains().stream())
                        .filter(other -> !other.equals(chain.id()))
                        .toList());
    }

    /** The backup from which one of these followers fills the chain's volume. */
    private static Optional<Backup> source(Stream<Follower> followers, Chain chain) {
        return followers
                .filter(each -> each.store().equals(chain.store()))
                .flatMap(each -> each.members().stream())
                .filter(member -> member.volume().equals(chain.volume()))
                .map(member -> member.content().backup())
                .findFirst();
    }

    private Optional<Backup> restored(Chain chain) {
        return source(
                backups.followers().values().stream()
                        .filter(each -> each.phase() == Follower.Phase.OVER),
                chain);
    }

    private ChainRecord.Lineage lineage(Chain chain) {
        List<Chain> earlier =
                backups.chainsOf(chain.volume()).stream()
                        .filter(
                                other ->
                                        other.store().equals(chain.store())
                                                && precedes(other, chain))
                        .sorted(
                                Comparator.comparingLong((Chain other) -> other.terms().begunAtMs())
                                        .reversed())
                        .toList();
        List<ChainRecord.Lineage> known =
                earlier.stream()
                        .flatMap(other -> logged(other).stream())
                        .map(ChainRecord::lineage)
                        .toList();
        List<UUID> predecessors =
                Stream.of(
                                origin(chain),
                                earlier.stream()
                                        .flatMap(
                                                other ->
                                                        Stream.concat(
                                                                Stream.of(other.id()),
                                                                origin(other))),
                                known.stream().flatMap(each -> each.predecessors().stream()))
                        .flatMap(some -> some)
                        .distinct()
                        .toList();
        UUID first =
                predecessors.isEmpty() ? chain.id() : predecessors.get(predecessors.size() - 1);
        return new ChainRecord.Lineage(
                known.isEmpty() ? first : known.get(0).volume(),
                image.clusterId(),
                chain.terms().begunAtMs(),
                predecessors.stream().limit(MAX_ENTRIES).toList(),
                known.stream()
                        .flatMap(each -> each.restoredFrom().stream())
                        .findFirst()
                        .or(() -> restored(chain).map(backup -> backup.id().chain())));
    }

    /** Whatever the clocks said, the scheduled chain is the volume's last. */
    private static boolean precedes(Chain other, Chain chain) {
        return other.phase() != Chain.Phase.SCHEDULED
                && (chain.phase() == Chain.Phase.SCHEDULED
                        || other.terms().begunAtMs() < chain.terms().begunAtMs());
    }

    private static Stream<UUID> origin(Chain chain) {
        return chain.terms().origin().map(BackupId::chain).stream();
    }

    private List<UUID> displaced(Chain chain, long namedAtMs) {
        Stream<UUID> local =
                backups.chains().values().stream()
                        .filter(
                                other ->
                                        other.name().equals(chain.name())
                                                && other.store().equals(chain.store())
                                                && !other.volume().equals(chain.volume())
                                                && !isNamed(other))
                        .filter(
                                other ->
                                        namedAtMs > 0
                                                ? namedAtMs(other) < namedAtMs
                                                : precedes(other, chain))
                        .sorted(Comparator.comparingLong(Descriptions::newestAtMs).reversed())
                        .map(Chain::id);
        Optional<UUID> source =
                restored(chain)
                        .filter(backup -> backup.volume().name().equals(chain.name()))
                        .map(backup -> backup.id().chain());
        return Stream.concat(source.stream(), local).distinct().limit(MAX_ENTRIES).toList();
    }

    static void apply(Edit edit, JobStep.Described step) {
        Optional<ChainRecord> last = logged(edit.backups().chain(step.chain()));
        if (!last.equals(Optional.of(step.record()))
                && (step.stored()
                        || last.map(ChainRecord::atMs).orElse(0L) != step.previousAtMs())) {
            throw Edit.superseded();
        }
        edit.change(
                step.chain(),
                draft ->
                        draft.described =
                                Optional.of(new Chain.Described(step.record(), step.stored())));
    }
}
