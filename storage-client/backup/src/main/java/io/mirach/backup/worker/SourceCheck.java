package io.mirach.backup.worker;

import io.mirach.admin.backup.StoredChainView;
import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.Problems;
import io.mirach.admin.backup.work.SourceState;
import io.mirach.backup.chain.ChainRecords;
import io.mirach.backup.chain.Marks;
import io.mirach.backup.chain.StoredChain;
import io.mirach.backup.store.ObjectStore;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.ChainRecord;
import io.mirach.model.backup.Successor;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;

/** Looks in the store for data of a standby's source that the standby lacks. For one job. */
final class SourceCheck {
    private final Workshop shop;
    private final BackupJob.Follow job;
    private final Function<UUID, StoredChain> chains;
    private final ObjectStore store;
    private final Map<UUID, List<Long>> listed = new HashMap<>();
    private final List<String> doubts = new ArrayList<>();

    SourceCheck(Workshop shop, BackupJob.Follow job, Function<UUID, StoredChain> chains) {
        this.shop = shop;
        this.job = job;
        this.chains = chains;
        this.store = shop.unchecked(job.store().name(), job.store().address());
    }

    /**
     * Each chain is listed once, so a backup that arrives later is not taken for an incomplete one.
     */
    List<Long> numbers(UUID chain) {
        return listed.computeIfAbsent(
                chain,
                same -> {
                    // With the receipts, a lost manifest fails the job instead of passing for one
                    // that was never written.
                    Set<Long> all =
                            new TreeSet<>(
                                    job.promoting()
                                            ? StoredChain.published(store, chain)
                                            : List.of());
                    all.addAll(StoredChain.numbers(store, chain));
                    return List.copyOf(all);
                });
    }

    /** Fails if the volumes' newest data is where the standby cannot follow. */
    SourceState check(List<BackupId> held) {
        ChainRecords records = shop.records(job.store(), job.promoting());
        List<Backup> unrecorded = new ArrayList<>();
        for (BackupId id : held) {
            checkMarks(id);
            checkLinks(id, records.after(id.chain()));
            if (job.promoting() && !checkRecord(id, held, records)) {
                unrecorded.add(header(id));
            }
        }
        if (!unrecorded.isEmpty()) {
            checkNames(unrecorded);
        }
        boolean incomplete =
                held.stream()
                        .anyMatch(
                                id ->
                                        numbers(id.chain()).stream()
                                                .anyMatch(number -> number > id.number()));
        if (incomplete) {
            doubts.add("the store has a newer backup of only some of the volumes");
        }
        // Read last, since it also shows that the listings were not those of an empty mount point.
        Optional<Long> takenAtMs =
                job.promoting() ? Optional.of(header(held.get(0)).takenAtMs()) : Optional.empty();
        return new SourceState(held, takenAtMs, incomplete, doubts.stream().distinct().toList());
    }

    private void checkMarks(BackupId held) {
        Marks marks = new Marks(store, held.chain());
        if (marks.reopenedAfter(held.number())) {
            doubts.add("the source's demotion was undone after this backup");
        }
        Optional<Successor> successor = marks.successor(List.of());
        if (successor.isPresent()) {
            String promoted =
                    "another standby was promoted, and writes chain " + successor.get().chain();
            if (successor.get().ofNumber() >= held.number()) {
                throw Problems.thrown(Problems.stalled(promoted));
            }
            doubts.add(promoted);
        }
    }

    /** A chain that began before the held backup is a branch, not the continuation. */
    private void checkLinks(BackupId held, List<ChainRecords.Link> links) {
        long takenAtMs = links.isEmpty() ? 0 : header(held).takenAtMs();
        for (ChainRecords.Link link : links) {
            if (link.begunAtMs() < takenAtMs) {
                continue;
            }
            try {
                if (ChainRecords.newest(chains.apply(link.chain()))
                        .filter(record -> !record.lineage().predecessors().contains(held.chain()))
                        .isPresent()) {
                    // It is of a restored copy, or of another volume that took the name.
                    continue;
                }
            } catch (MirachException e) {
                if (e.code() == ErrorCode.STORE_FAILED) {
                    throw e;
                }
                continued(
                        link.chain(),
                        "the source may continue in chain "
                                + link.chain()
                                + ", which cannot be opened: "
                                + e.getMessage());
                continue;
            }
            continued(link.chain(), "the source continues in the new chain " + link.chain());
        }
    }

    private void continued(UUID chain, String how) {
        if (!numbers(chain).isEmpty()) {
            throw Problems.thrown(Problems.stalled(how));
        }
        doubts.add(how + "; it has no backup yet");
    }

    /** False if the chain has no record, or only an end that a reverted source forgot. */
    private boolean checkRecord(BackupId held, List<BackupId> set, ChainRecords records) {
        StoredChain chain = chains.apply(held.chain());
        Optional<ChainRecord.Status> status;
        try {
            Optional<ChainRecord> newest = ChainRecords.newest(chain);
            newest.ifPresent(record -> checkBranches(held, record.lineage(), records));
            status =
                    newest.filter(
                                    record ->
                                            record.status().end().isEmpty()
                                                    || !record.isOutdatedBy(header(held)))
                            .map(ChainRecord::status);
        } catch (MirachException e) {
            if (e.code() != ErrorCode.BACKUP_DAMAGED) {
                throw e;
            }
            doubts.add("the source's state is unknown: " + e.getMessage());
            return true;
        }
        if (status.flatMap(ChainRecord.Status::end).isPresent()) {
            doubts.add("the source has ended its chain of " + status.orElseThrow().name());
        }
        if (!set.stream()
                .map(BackupId::chain)
                .toList()
                .containsAll(status.map(ChainRecord.Status::together).orElse(List.of()))) {
            doubts.add("the source's consistency group has gained a chain since this backup");
        }
        return status.isPresent();
    }

    /** A reverted source may have forgotten the held chain, and gone on from an earlier one. */
    private void checkBranches(BackupId held, ChainRecord.Lineage own, ChainRecords records) {
        Set<UUID> branches = new TreeSet<>(own.predecessors());
        own.predecessors()
                .forEach(
                        earlier ->
                                records.after(earlier).forEach(link -> branches.add(link.chain())));
        branches.remove(held.chain());
        long takenAtMs = branches.isEmpty() ? 0 : header(held).takenAtMs();
        for (UUID branch : branches) {
            if (hasLaterBackup(branch, own, takenAtMs)) {
                continued(branch, "the source was reverted, and continues in chain " + branch);
            }
        }
    }

    private boolean hasLaterBackup(UUID chain, ChainRecord.Lineage own, long takenAtMs) {
        try {
            List<Long> numbers = numbers(chain);
            return !numbers.isEmpty()
                    && header(new BackupId(chain, numbers.get(numbers.size() - 1))).takenAtMs()
                            > takenAtMs
                    && ChainRecords.newest(chains.apply(chain))
                            .map(ChainRecord::lineage)
                            .filter(
                                    its ->
                                            its.cluster().equals(own.cluster())
                                                    && its.volume().equals(own.volume()))
                            .isPresent();
        } catch (MirachException e) {
            if (e.code() == ErrorCode.STORE_FAILED) {
                throw e;
            }
            // An old chain whose key is gone must not prevent every promotion.
            return false;
        }
    }

    /**
     * A source below level 5 links no chains, so only a name shows that it may have begun a new
     * one.
     */
    private void checkNames(List<Backup> held) {
        for (StoredChainView other :
                shop.catalog(job.store()).chains(Optional.empty(), Integer.MAX_VALUE)) {
            if (other.newest()
                    .filter(newest -> held.stream().anyMatch(own -> mayContinue(newest, own)))
                    .isPresent()) {
                continued(
                        other.id(), "the store has a newer chain of the same name: " + other.id());
            }
        }
    }

    private static boolean mayContinue(Backup other, Backup held) {
        return !other.id().chain().equals(held.id().chain())
                && other.terms().begunAtMs() > held.takenAtMs()
                && other.volume().name().equals(held.volume().name())
                && other.volume().labels().project().equals(held.volume().labels().project());
    }

    private Backup header(BackupId id) {
        return chains.apply(id.chain()).manifest(id.number()).backup();
    }
}
