package io.mirach.server.metadata.backup;

import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.ClusterLevel;
import io.mirach.model.backup.ChainTerms;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * Preserves the backups that a reverted or cloned cluster does not remember. They may hold the only
 * copy of the writes that it lost.
 */
final class Reversion {
    private Reversion() {}

    /** The worker found no unknown backups, so all manifests up to these are the cluster's own. */
    static void decided(Edit edit, JobStep.Decided step) {
        RunChanges.complete(edit, new JobStep.Complete(step.schedule(), step.attempt()));
        for (Schedule.Upload upload :
                Objects.requireNonNull(edit.backups().schedules().get(step.schedule())).uploads()) {
            edit.change(
                    upload.chain(),
                    chain -> chain.decided = Optional.of(upload.backup().id().number()));
        }
    }

    /**
     * A chain that ends without known backups is removed unasked, which must spare unknown ones.
     */
    static void beforeEnd(Edit edit, UUID id) {
        if (edit.level() >= ClusterLevel.REVERSIONS) {
            long own = edit.backups().newestOwn(edit.backups().chain(id));
            edit.change(id, chain -> chain.decided = Optional.of(own));
        }
    }

    /** Fails with FENCED if the job may go on. */
    static void unexpected(Edit edit, JobStep.Unexpected step, long atMs) {
        Chain chain = edit.backups().chain(step.backup().chain());
        if (chain.phase() == Chain.Phase.FROZEN) {
            return;
        }
        if (isGivenUp(edit.backups(), chain)
                || (!step.differs() && step.backup().number() <= edit.backups().newestOwn(chain))) {
            throw Edit.superseded();
        }
        Optional<Schedule> schedule = edit.backups().scheduleOf(chain.id());
        if (schedule.isEmpty()) {
            freeze(edit, chain.id(), atMs);
            return;
        }
        RunChanges.abandon(edit, schedule.get());
        for (Chain member : edit.backups().chainsOf(schedule.get())) {
            ChainTerms old = member.terms();
            ScheduleChanges.replace(
                    edit,
                    member,
                    new ChainTerms(
                            atMs, old.regionBytes(), old.key(), old.ownKey(), Optional.empty()),
                    step.seed());
            freeze(edit, member.id(), atMs);
        }
    }

    /** Whether it is removed whatever it holds: it was frozen before, or its key is shredded. */
    private static boolean isGivenUp(Backups backups, Chain chain) {
        WrappingKey key = backups.keys().get(chain.terms().key());
        return chain.phase() == Chain.Phase.REMOVING
                && (chain.decided().isEmpty() || key == null || key.erasure().isPresent());
    }

    private static void freeze(Edit edit, UUID id, long atMs) {
        edit.change(
                id,
                chain -> {
                    chain.phase = Chain.Phase.FROZEN;
                    chain.base = Optional.empty();
                    chain.split =
                            chain.split.map(
                                    split -> new Chain.Split(split.successor(), Optional.empty()));
                    chain.verifying = Optional.empty();
                    chain.revertedAtMs = Optional.of(atMs);
                });
    }
}
