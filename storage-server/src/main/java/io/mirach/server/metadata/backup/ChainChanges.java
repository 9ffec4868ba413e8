package io.mirach.server.metadata.backup;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.BackupStore;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/** Stores come and go; backups are removed, verified and swept. */
final class ChainChanges {
    private ChainChanges() {}

    /** A store may move to another address. */
    static void addStore(Edit edit, BackupStore store) {
        for (BackupStore known : edit.backups().stores().values()) {
            if (known.name().equals(store.name()) != known.id().equals(store.id())) {
                throw Edit.conflict(
                        known.id().equals(store.id())
                                ? "this is the backup store " + known.name()
                                : "another backup store is named " + known.name(),
                        "mirach backup-store ls");
            }
        }
        // Whether a store locks cannot be tried while it is full.
        if (store.writable()
                && !store.locks()
                && Stream.concat(
                                edit.backups().schedules().values().stream()
                                        .filter(each -> each.store().equals(store.name()))
                                        .flatMap(each -> each.rules().stream()),
                                edit.backups().policies().values().stream()
                                        .filter(each -> each.store().equals(store.name()))
                                        .flatMap(each -> each.rules().stream()))
                        .anyMatch(BackupRule::lock)) {
            throw Edit.conflict(
                    "schedules or policies lock their backups in "
                            + store.name()
                            + ", and "
                            + store.address()
                            + " does not enforce locks",
                    "use an S3 bucket with object lock, or repeat 'mirach backup schedule' or 'mirach backup policy set' without --lock");
        }
        edit.set(edit.backups().with(store));
    }

    static void removeStore(Edit edit, String name) {
        Backups all = edit.backups();
        all.store(name);
        PolicyChanges.requireUnused(all, name);
        if (all.schedules().values().stream().anyMatch(each -> each.store().equals(name))
                || all.followers().values().stream()
                        .anyMatch(
                                each ->
                                        each.store().equals(name)
                                                && each.phase() != Follower.Phase.OVER)) {
            throw Edit.conflict(
                    "schedules, restores or standbys use backup store " + name,
                    "end them; see 'mirach backup ls' and 'mirach standby ls'");
        }
        edit.set(all.withStores(all.stores().minus(name)));
        all.chains().values().stream()
                .filter(chain -> chain.store().equals(name))
                .forEach(chain -> edit.set(edit.backups().without(chain)));
    }

    static void removeChain(Edit edit, UUID id, long atMs) {
        Chain chain = edit.backups().chain(id);
        if (chain.phase() == Chain.Phase.SCHEDULED) {
            throw Edit.conflict(
                    "this chain of " + chain.name() + " has a schedule",
                    "mirach backup schedule " + chain.name() + " --to " + chain.store() + " --off");
        }
        requireRemovable(edit, chain, chain.kept(), atMs);
        edit.change(id, Chain.Draft::remove);
    }

    static void removeBackup(Edit edit, BackupId id, long atMs) {
        Chain chain = tended(edit, id.chain());
        Chain.Kept backup = chain.backup(id.number());
        requireRemovable(edit, chain, List.of(backup), atMs);
        if (chain.base().filter(base -> base.number() == id.number()).isPresent()) {
            // The next backup would name pieces that a sweep takes for garbage.
            edit.backups()
                    .scheduleOf(chain.id())
                    .ifPresent(schedule -> RunChanges.abandon(edit, schedule));
            edit.change(chain.id(), draft -> draft.base = Optional.empty());
        }
        edit.change(
                chain.id(),
                draft -> {
                    draft.expire(backup::equals);
                    draft.verifying = draft.verifying.filter(number -> number != id.number());
                    if (draft.kept.isEmpty() && draft.phase == Chain.Phase.ENDED) {
                        draft.remove();
                    }
                });
    }

    private static void requireRemovable(
            Edit edit, Chain chain, List<Chain.Kept> backups, long atMs) {
        Set<BackupId> restored = edit.backups().beingRestored();
        for (Chain.Kept backup : backups) {
            String which = "backup " + backup.number() + " of " + chain.name();
            if (backup.lockedUntilMs() > atMs) {
                throw Edit.conflict(
                        which + " is locked until " + Instant.ofEpochMilli(backup.lockedUntilMs()),
                        "repeat the command after that");
            }
            if (restored.contains(new BackupId(chain.id(), backup.number()))) {
                throw Edit.conflict(which + " is being restored", "repeat the command after that");
            }
        }
    }

    static void verify(Edit edit, BackupId id) {
        verify(edit, tended(edit, id.chain()), id.number());
    }

    static void verifyFrozen(Edit edit, BackupChange.VerifyFrozen order) {
        Chain chain = edit.backups().chain(order.chain());
        if (chain.phase() != Chain.Phase.FROZEN || chain.key().isEmpty()) {
            throw Edit.conflict(
                    "this chain of "
                            + chain.name()
                            + " is being removed, or its key was not logged",
                    "restore the backup, which also verifies it");
        }
        // Only a later backup expires others. Without one, a missing manifest is damage.
        long known = chain.newest().map(Chain.Kept::number).orElse(0L);
        if (order.stored().stream().anyMatch(each -> each.number() > known)) {
            Map<Long, Chain.Kept> listed = new TreeMap<>();
            order.stored().forEach(each -> listed.put(each.number(), each));
            chain.kept().forEach(each -> listed.replace(each.number(), each));
            edit.change(
                    chain.id(),
                    draft -> {
                        draft.kept.clear();
                        draft.kept.addAll(listed.values());
                    });
        }
        order.number().ifPresent(number -> verify(edit, edit.backups().chain(chain.id()), number));
    }

    private static void verify(Edit edit, Chain chain, long number) {
        chain.backup(number);
        if (chain.verifying().filter(other -> other != number).isPresent()) {
            throw Edit.conflict(
                    "another backup of " + chain.name() + " is being verified",
                    "repeat the command after that");
        }
        edit.change(chain.id(), draft -> draft.verifying = Optional.of(number));
    }

    static void sweep(Edit edit, UUID id) {
        edit.change(tended(edit, id).id(), draft -> draft.sweeps = draft.sweeps.ordered());
    }

    private static Chain tended(Edit edit, UUID id) {
        Chain chain = edit.backups().chain(id);
        if (chain.phase() == Chain.Phase.FROZEN) {
            throw Edit.conflict(
                    "this chain of "
                            + chain.name()
                            + " is from before the metadata group was recovered or reverted",
                    "it can be restored from, and removed as a whole");
        }
        return chain;
    }

    static void done(Edit edit, JobStep.ChoreDone step, long atMs) {
        Chain chain = edit.backups().chain(step.chain());
        if ((chain.phase() == Chain.Phase.REMOVING) != (step.chore() == BackupJob.Chore.REMOVE)) {
            throw Edit.superseded();
        }
        if (step.chore() == BackupJob.Chore.REMOVE && step.number() == 1) {
            edit.set(edit.backups().without(chain));
            return;
        }
        edit.change(
                chain.id(),
                draft -> {
                    switch (step.chore()) {
                        case UNPUBLISH -> draft.expired.removeAll(step.backups());
                        case REMOVE, SWEEP ->
                                draft.sweeps =
                                        new Chain.Daily(
                                                Math.max(step.number(), draft.sweeps.count()),
                                                atMs);
                        case VERIFY_SHARE -> {
                            draft.shares = new Chain.Daily(step.number(), atMs);
                            noteDamage(draft, step);
                        }
                        case VERIFY -> {
                            draft.verifying =
                                    draft.verifying.filter(number -> number != step.number());
                            draft.kept.replaceAll(
                                    each ->
                                            each.number() == step.number()
                                                    ? each.found(atMs, false)
                                                    : each);
                            noteDamage(draft, step);
                        }
                        case WRAP_AGAIN -> throw Edit.superseded();
                    }
                });
    }

    /** Backups that came while it was looked for have inherited it. */
    private static void noteDamage(Chain.Draft chain, JobStep.ChoreDone step) {
        chain.spoil(
                number ->
                        step.backups().contains(number)
                                || (number > step.settled() && !step.regions().isEmpty()));
        chain.rewrite.addAll(step.regions());
    }
}
