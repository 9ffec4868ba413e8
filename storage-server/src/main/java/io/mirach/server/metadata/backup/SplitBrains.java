package io.mirach.server.metadata.backup;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.ChainTerms;
import io.mirach.model.backup.HeldBackup;
import io.mirach.model.backup.Successor;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/** Which promotions at other sites concern a volume, until a person decides between the sites. */
public final class SplitBrains {
    private SplitBrains() {}

    /**
     * Chains from before the volume's own promotion do not count: failing back has ended their
     * splits.
     */
    public static BackupJob.Watch watch(Backups backups, Chain chain) {
        List<Chain> all = backups.chainsOf(chain.volume());
        long promotedAtMs =
                all.stream()
                        .map(Chain::terms)
                        .filter(terms -> terms.origin().isPresent())
                        .mapToLong(ChainTerms::begunAtMs)
                        .max()
                        .orElse(Long.MIN_VALUE);
        Set<UUID> earlier = new TreeSet<>();
        Set<UUID> ignored = new TreeSet<>();
        for (Chain each : all) {
            ignored.add(each.id());
            ignored.addAll(each.dismissed());
            if (each.store().equals(chain.store()) && each.terms().begunAtMs() >= promotedAtMs) {
                earlier.add(each.id());
                each.terms().origin().ifPresent(origin -> earlier.add(origin.chain()));
            }
        }
        earlier.remove(chain.id());
        return new BackupJob.Watch(
                chain.id(), chain.terms().origin(), List.copyOf(earlier), List.copyOf(ignored));
    }

    static void found(Edit edit, JobStep.SuccessorFound step) {
        if (edit.backups().chain(step.chain()).phase() == Chain.Phase.SCHEDULED) {
            edit.change(step.chain(), chain -> note(chain, step.successor(), Stream.empty()));
        }
    }

    /**
     * @param newer snapshots beside the chain's base that may have what was promoted
     */
    static void note(Chain.Draft chain, Successor successor, Stream<HeldBackup> newer) {
        if (chain.split.isEmpty() && !chain.dismissed.contains(successor.chain())) {
            Optional<HeldBackup> common =
                    Stream.concat(chain.base.stream(), newer)
                            .filter(held -> held.number() == successor.ofNumber())
                            .findFirst();
            chain.split = Optional.of(new Chain.Split(successor.chain(), common));
        }
    }

    /** The chains that have replaced this one report its successor even while the store is away. */
    static void handOn(Edit edit, Chain old) {
        for (Chain next : edit.backups().chainsOf(old.volume())) {
            if (old.split().isPresent() && next.store().equals(old.store())) {
                found(
                        edit,
                        new JobStep.SuccessorFound(
                                next.id(), new Successor(old.split().get().successor(), 0)));
            }
        }
    }

    /** Every chain of the volume remembers it, since any of them may be removed first. */
    static void dismiss(Edit edit, VolumeId volume, UUID successor) {
        for (Chain chain : edit.backups().chainsOf(volume)) {
            edit.change(
                    chain.id(),
                    draft -> {
                        draft.dismissed.add(successor);
                        draft.split =
                                draft.split.filter(split -> !split.successor().equals(successor));
                    });
        }
    }
}
