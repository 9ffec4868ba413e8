package io.mirach.server.metadata.backup;

import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.ChainTerms;
import io.mirach.model.backup.WrappedChainKey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Wrapping keys are named, checked, rotated and destroyed. */
final class KeyChanges {
    private KeyChanges() {}

    static void add(Edit edit, BackupChange.AddKey order) {
        String name = order.sample().key();
        if (edit.backups().keys().containsKey(name)) {
            WrappingKey known = edit.backups().key(name);
            if (!known.project().equals(order.project())
                    || !known.volume().equals(order.volume())) {
                throw Edit.conflict(
                        "key " + name + " is another project's or volume's", "mirach key create");
            }
            return;
        }
        if (isBeingErased(edit.backups(), order.project(), order.volume())) {
            throw Edit.conflict(
                    "the erasure of this project or volume is not finished",
                    "repeat that command first; see 'mirach key ls'");
        }
        if (!edit.image().hasProject(order.project())) {
            throw new MirachException(
                    ErrorCode.NO_SUCH_PROJECT, "there is no project '" + order.project() + "'");
        }
        long id = edit.drawId();
        edit.set(
                edit.backups()
                        .with(
                                new WrappingKey(
                                        name,
                                        id,
                                        order.project(),
                                        order.volume(),
                                        Optional.of(order.sample()),
                                        0,
                                        -1,
                                        Optional.empty(),
                                        Optional.empty())));
    }

    /** A standby has shown at a second site that the key of its source works. */
    static void adopt(Edit edit, Volume volume, Backup source) {
        ChainTerms terms = source.terms();
        boolean served =
                edit.backups()
                        .keyFor(volume)
                        .filter(key -> key.volume().isPresent() || !terms.ownKey())
                        .isPresent();
        if (!served
                && !isBeingErased(edit.backups(), volume.project(), Optional.of(volume.id()))
                && !edit.backups().keys().containsKey(terms.key())
                && source.volume().labels().project().equals(volume.project())) {
            long id = edit.drawId();
            edit.set(
                    edit.backups()
                            .with(
                                    new WrappingKey(
                                            terms.key(),
                                            id,
                                            volume.project(),
                                            Optional.of(volume.id()).filter(own -> terms.ownKey()),
                                            Optional.empty(),
                                            0,
                                            0,
                                            Optional.empty(),
                                            Optional.empty())));
        }
    }

    static void check(Edit edit, String name, String check) {
        WrappingKey key = edit.backups().key(name);
        if (key.latestSample().filter(sample -> sample.check().equals(check)).isEmpty()) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_KEY, "that is not the sample of key " + name)
                    .withRemedy("check with a copy of the key's newest version");
        }
        edit.set(edit.backups().with(key.asChecked()));
    }

    static void wrapped(Edit edit, JobStep.Wrapped step) {
        Chain chain = edit.backups().chain(step.chain());
        WrappedChainKey next = step.key();
        if (chain.key().equals(Optional.of(next))) {
            return;
        }
        WrappingKey key = edit.backups().key(chain.terms().key());
        if (!key.checked()) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_KEY,
                            "key " + key.name() + " was rotated, and not checked since")
                    .withRemedy("mirach key check " + key.name());
        }
        boolean follows =
                chain.key()
                        .map(
                                last ->
                                        next.number() > last.number()
                                                && next.wrapped()
                                                        .check()
                                                        .equals(last.wrapped().check()))
                        .orElse(chain.phase() == Chain.Phase.SCHEDULED);
        if (!follows || !next.wrapped().key().equals(key.name())) {
            throw Edit.superseded();
        }
        edit.change(chain.id(), draft -> draft.key = Optional.of(next));
    }

    static long orderErasure(Edit edit, BackupChange.OrderErasure order, List<String> masterKeys) {
        Backups all = edit.backups();
        List<WrappingKey> keys =
                all.keys().values().stream()
                        .filter(
                                key ->
                                        order.volume().isPresent()
                                                ? key.volume().equals(order.volume())
                                                : key.project().equals(order.project()))
                        .filter(
                                key ->
                                        key.erasure()
                                                .flatMap(id -> all.erasure(id).confirmed())
                                                .isEmpty())
                        .toList();
        order.volume().ifPresent(volume -> requireOwnKeys(all, volume));
        if (keys.isEmpty() && masterKeys.isEmpty()) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_KEY,
                            order.name()
                                            .map(name -> "volume " + name)
                                            .orElse("project " + order.project())
                                    + " has no key left to destroy")
                    .withRemedy("mirach key ls");
        }
        Optional<Erasure> begun =
                keys.stream().flatMap(key -> key.erasure().stream()).map(all::erasure).findFirst();
        if (begun.isPresent()) {
            if (begun.get().volume().isPresent() != order.volume().isPresent()
                    || !masterKeys.isEmpty()
                    || begun.get().keys().stream().anyMatch(WrappedKey::isMaster)) {
                throw Edit.conflict(
                        "the erasure of "
                                + begun.get()
                                        .volume()
                                        .map(name -> "volume " + name)
                                        .orElse("the project")
                                + " is not finished",
                        "repeat that command first");
            }
            return begun.get().id();
        }
        long id = edit.drawId();
        keys.forEach(key -> edit.set(edit.backups().with(key.erasedBy(id))));
        Set<String> names =
                keys.stream().map(WrappingKey::name).collect(Collectors.toCollection(TreeSet::new));
        names.addAll(masterKeys);
        order.volume().ifPresent(volume -> EndedSchedules.forget(edit, volume));
        List<Erasure.Erased> chains = new ArrayList<>();
        for (Chain chain : all.chains().values()) {
            if (names.contains(chain.terms().key())) {
                chains.add(
                        new Erasure.Erased(
                                chain.id(),
                                chain.name(),
                                all.store(chain.store()).address(),
                                chain.terms().key(),
                                chain.kept().size()));
                EndedSchedules.forget(edit, chain.volume());
                edit.tries(() -> renewIfMoved(edit, chain, order));
                ScheduleChanges.end(edit, chain.id());
                edit.change(chain.id(), Chain.Draft::remove);
            }
        }
        // Their workers have the unwrapped keys in memory.
        all.followers().values().stream()
                .filter(
                        each ->
                                !each.standby()
                                        && each.phase() == Follower.Phase.FOLLOWING
                                        && names.contains(
                                                each.members()
                                                        .get(0)
                                                        .content()
                                                        .backup()
                                                        .terms()
                                                        .key()))
                .forEach(restore -> FollowerChanges.stop(edit, restore.id()));
        edit.set(
                edit.backups()
                        .with(
                                new Erasure(
                                        id,
                                        order.project(),
                                        order.name(),
                                        List.copyOf(names),
                                        List.copyOf(chains),
                                        new Erasure.Act(
                                                order.atMs(), order.actor(), edit.auditRecord()),
                                        Optional.empty(),
                                        Map.of())));
        return id;
    }

    /** A volume that has left the project since its last backup keeps its schedule. */
    private static void renewIfMoved(Edit edit, Chain chain, BackupChange.OrderErasure order) {
        Optional<Schedule> schedule = edit.backups().scheduleOf(chain.id());
        if (schedule.isPresent() && order.volume().isEmpty()) {
            RunChanges.abandon(edit, schedule.get());
            // Refused for those that have stayed: they have no key any more.
            RunChanges.renewIfOutgrown(edit, chain, order.atMs(), chain.id());
        }
    }

    /** Its repetition goes on with the keys that it began with, and would miss a later one. */
    private static boolean isBeingErased(Backups all, String project, Optional<VolumeId> volume) {
        return all.keys().values().stream()
                .anyMatch(
                        key ->
                                key.erasure()
                                        .map(all::erasure)
                                        .filter(erasure -> erasure.confirmed().isEmpty())
                                        .filter(
                                                erasure ->
                                                        erasure.volume().isPresent()
                                                                ? key.volume().equals(volume)
                                                                : key.project().equals(project))
                                        .isPresent());
    }

    private static void requireOwnKeys(Backups all, VolumeId volume) {
        for (Chain chain : all.chainsOf(volume)) {
            WrappingKey key = all.keys().get(chain.terms().key());
            if (!chain.terms().ownKey() && (key == null || key.erasure().isEmpty())) {
                throw Edit.conflict(
                        "chain "
                                + chain.id()
                                + " of "
                                + chain.name()
                                + " is under the key of project "
                                + chain.project(),
                        "remove that chain first, or shred the whole project");
            }
        }
    }

    static void confirmErasure(Edit edit, BackupChange.ConfirmErasure order) {
        Erasure was = edit.backups().erasure(order.id());
        if (was.confirmed().isPresent()) {
            return;
        }
        Map<String, Map<String, String>> answers = new TreeMap<>(was.answers());
        order.answers().forEach((key, said) -> answers.put(key, new TreeMap<>(said)));
        Optional<Erasure.Act> confirmed =
                Optional.of(new Erasure.Act(order.atMs(), order.actor(), edit.auditRecord()))
                        .filter(act -> answers.keySet().containsAll(was.keys()));
        edit.set(
                edit.backups()
                        .with(
                                new Erasure(
                                        was.id(),
                                        was.project(),
                                        was.volume(),
                                        was.keys(),
                                        was.chains(),
                                        was.ordered(),
                                        confirmed,
                                        answers)));
    }
}
