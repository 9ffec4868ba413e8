package io.mirach.cli.backup;

import io.mirach.admin.AdminClient;
import io.mirach.admin.VolumeView;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.ChoiceView;
import io.mirach.admin.backup.RestoreView;
import io.mirach.admin.backup.StoredChainView;
import io.mirach.cli.Wording;
import io.mirach.model.Volume;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.ChainRecord;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What {@code backup restore --all} restores. All is chosen before anything is started. */
final class RestorePlan {
    /** The Cinder driver adds it to an encrypted volume's name when Cinder has deleted the key. */
    private static final String KEY_DELETED = ".key-deleted";

    /** By the volumes' names. */
    final Map<String, ChoiceView> choices = new TreeMap<>();

    /** The restores of an earlier run, which are not repeated. */
    final Map<String, RestoreView> earlier = new HashMap<>();

    /** By volume or chain. */
    final Map<String, MirachException> failures = new LinkedHashMap<>();

    final List<String> warnings = new ArrayList<>();

    /** The volumes that are left out only because they were deleted. */
    final List<String> deleted = new ArrayList<>();

    /** The volumes that are left out since nobody could read them. */
    final List<String> keyless = new ArrayList<>();

    private final boolean skipDeleted;
    private final List<String> tags;
    private final Set<UUID> leftOut = new HashSet<>();
    private final BackupClient client;
    private final String store;
    private final Optional<Long> atMs;
    private final long untilMs;
    private final Map<UUID, StoredChainView> chains = new LinkedHashMap<>();

    RestorePlan(
            AdminClient admin,
            String store,
            Optional<Long> atMs,
            boolean skipDeleted,
            List<String> tags) {
        this.skipDeleted = skipDeleted;
        this.tags = tags;
        this.client = new BackupClient(admin);
        this.store = store;
        this.atMs = atMs;
        this.untilMs = atMs.orElse(Long.MAX_VALUE);
        client.storedChains(store).forEach(chain -> chains.put(chain.id(), chain));
        Map<String, List<StoredChainView>> volumes = volumes();
        Map<String, RestoreView> restores = restores(admin);
        volumes.forEach(
                (name, own) ->
                        attempt(
                                name,
                                () -> select(name, own, Optional.ofNullable(restores.get(name)))));
        alignSets();
        choices.forEach(
                (name, choice) -> {
                    if (choice.together().stream()
                            .map(BackupId::chain)
                            .anyMatch(leftOut::contains)) {
                        warnings.add(name + " is restored without a part of its consistency group");
                    }
                });
        if (choices.isEmpty() && failures.isEmpty()) {
            throw leftOut.isEmpty()
                    ? BackupListCommand.noneIn(store)
                    : new MirachException(
                                    ErrorCode.NO_SUCH_BACKUP,
                                    (keyless.isEmpty()
                                                    ? "--tag or --skip-deleted"
                                                    : "a deleted key, --tag or --skip-deleted")
                                            + " leaves out every volume in "
                                            + store)
                            .withRemedy("mirach backup ls --from " + store);
        }
    }

    /** The chain that the name stands for decides, so a namesake never takes its place. */
    private void select(String name, List<StoredChainView> own, Optional<RestoreView> restore) {
        if (name.endsWith(KEY_DELETED)) {
            own.forEach(chain -> leftOut.add(chain.id()));
            keyless.add(name);
            return;
        }
        List<StoredChainView> meant = own;
        if (own.stream().anyMatch(this::isWanted)) {
            plan(name, own, restore);
            UUID chosen = Objects.requireNonNull(choices.get(name)).backup().chain();
            meant = Stream.ofNullable(chains.get(chosen)).toList();
            if (meant.stream().allMatch(this::isWanted)) {
                return;
            }
            choices.remove(name);
            earlier.remove(name);
            // The chosen one may be a copy that another site has made for a test.
            if (own.stream().filter(this::isWanted).anyMatch(RestorePlan::continues)) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                "its latest chain "
                                        + chosen
                                        + " is left out, but another chain of that name has not ended")
                        .withRemedy(
                                "restore it by a chain's id; see 'mirach backup ls --from "
                                        + store
                                        + "'");
            }
        }
        own.forEach(chain -> leftOut.add(chain.id()));
        if (meant.stream().anyMatch(this::hasTags)) {
            deleted.add(name);
        }
    }

    private static boolean continues(StoredChainView chain) {
        return chain.record().filter(record -> record.status().end().isEmpty()).isPresent();
    }

    /** Where the listing leaves a doubt, the restore is tried. */
    private boolean isWanted(StoredChainView chain) {
        return chain.problem().isPresent()
                || chain.newest().isEmpty()
                || (hasTags(chain) && !(skipDeleted && wasDeleted(chain)));
    }

    private boolean hasTags(StoredChainView chain) {
        return tags.stream().allMatch(chain.newest().orElseThrow().volume().labels()::has);
    }

    /** A record is never older than the deletion that it tells of. */
    private boolean wasDeleted(StoredChainView chain) {
        return !continues(chain)
                && chain.record()
                        .filter(record -> !record.status().named() && record.atMs() <= untilMs)
                        .isPresent();
    }

    /** In this order, the cluster refuses a group's former member rather than its present ones. */
    List<Map.Entry<String, ChoiceView>> newestFirst() {
        return choices.entrySet().stream()
                .map(Map.Entry::copyOf)
                .sorted(Comparator.comparingLong(each -> -each.getValue().takenAtMs()))
                .toList();
    }

    /** One volume that fails does not hold up the others. */
    void attempt(String volume, Runnable work) {
        try {
            work.run();
        } catch (MirachException e) {
            fail(volume, e);
        }
    }

    /** Throws what all further volumes would meet, too. */
    void fail(String volume, MirachException e) {
        if (e.code() == ErrorCode.NO_BACKUP_WORKER || e.code() == ErrorCode.UNREACHABLE) {
            throw e;
        }
        choices.remove(volume);
        failures.put(volume, e);
    }

    /** Without those that were first backed up after the time asked for. */
    private Map<String, List<StoredChainView>> volumes() {
        Map<String, List<StoredChainView>> volumes = new TreeMap<>();
        for (StoredChainView chain : chains.values()) {
            if (chain.newest().isPresent()) {
                if (chain.newest().get().terms().begunAtMs() <= untilMs) {
                    volumes.computeIfAbsent(
                                    chain.volumeName().orElseThrow(), name -> new ArrayList<>())
                            .add(chain);
                }
            } else if (chain.problem().isPresent()) {
                failures.put(
                        "chain "
                                + chain.id()
                                + chain.volumeName().map(name -> " of " + name).orElse(""),
                        JobWatch.failure("it cannot be read", chain.problem().get()));
            } else {
                chain.volumeName()
                        .ifPresent(
                                name ->
                                        warnings.add(
                                                "chain "
                                                        + chain.id()
                                                        + " of "
                                                        + name
                                                        + " has no finished backup"));
            }
        }
        return volumes;
    }

    /** By the names of the volumes that are still there. */
    private Map<String, RestoreView> restores(AdminClient admin) {
        Set<Long> present =
                admin.volumes().stream()
                        .filter(volume -> volume.state() != Volume.State.DELETING)
                        .map(VolumeView::id)
                        .collect(Collectors.toSet());
        return client.restores().stream()
                .filter(
                        restore ->
                                restore.store().equals(store)
                                        && present.contains(restore.id())
                                        && restore.takenAtMs() <= untilMs)
                .collect(
                        Collectors.toMap(
                                RestoreView::volume, restore -> restore, (older, newer) -> newer));
    }

    private void plan(String name, List<StoredChainView> own, Optional<RestoreView> restore) {
        Optional<StoredChainView> restored =
                own.stream()
                        .filter(
                                chain ->
                                        restore.filter(
                                                        its ->
                                                                its.backup()
                                                                        .chain()
                                                                        .equals(chain.id()))
                                                .isPresent())
                        .findFirst();
        if (restored.isEmpty()) {
            choices.put(name, requireComplete(choose(name, own)));
            return;
        }
        RestoreView done = restore.orElseThrow();
        List<String> notes = new ArrayList<>();
        try {
            ChoiceView now = choose(name, own);
            if (!isSameVolume(now, restored.get())) {
                // The cluster will refuse it, since the name is taken.
                choices.put(name, now);
                return;
            }
            if (!now.backup().equals(done.backup())) {
                notes.add(
                        "it was restored earlier, and is kept; the store has "
                                + BackupWording.of(now));
            }
        } catch (MirachException e) {
            if (own.size() > 1 && e.code() != ErrorCode.CONFLICT) {
                throw e;
            }
            // The user may have settled just this, by restoring a chain's id.
            notes.add("it was restored earlier, and is kept; " + e.getMessage());
        }
        earlier.put(name, done);
        choices.put(
                name,
                new ChoiceView(
                        done.backup(),
                        done.takenAtMs(),
                        name,
                        Optional.empty(),
                        restored.get().newest().orElseThrow().others(),
                        true,
                        notes));
    }

    /** The restored volume may have backups of its own by now. */
    private boolean isSameVolume(ChoiceView choice, StoredChainView restored) {
        UUID chosen = choice.backup().chain();
        return chosen.equals(restored.id())
                || Optional.ofNullable(chains.get(chosen))
                        .flatMap(StoredChainView::record)
                        .map(ChainRecord::lineage)
                        .filter(
                                lineage ->
                                        lineage.predecessors().contains(restored.id())
                                                || lineage.restoredFrom()
                                                        .equals(Optional.of(restored.id())))
                        .isPresent();
    }

    private ChoiceView choose(String name, List<StoredChainView> own) {
        // Without records, a name costs a look at every chain of the store.
        StoredChainView first = own.get(0);
        boolean byId = own.size() == 1 && first.record().isEmpty() && first.problem().isEmpty();
        return client.choice(
                store, byId ? first.id().toString() : name, atMs, Optional.empty(), false);
    }

    private static ChoiceView requireComplete(ChoiceView choice) {
        if (!choice.complete()) {
            throw incomplete(
                    BackupWording.of(choice) + ": " + String.join("; ", choice.warnings()));
        }
        return choice;
    }

    private static MirachException incomplete(String detail) {
        return new MirachException(
                        ErrorCode.CONFLICT,
                        "its consistency group would not be of one instant: " + detail)
                .withRemedy(
                        "choose an earlier instant with --at, or restore the volumes one by one");
    }

    /** The source may still make backups, so a set goes by its oldest choice. */
    private void alignSets() {
        Map<UUID, ChoiceView> byChain = new HashMap<>();
        choices.values().forEach(choice -> byChain.put(choice.backup().chain(), choice));
        new TreeMap<>(choices)
                .forEach(
                        (name, choice) -> {
                            long setAtMs = choice.takenAtMs();
                            for (BackupId member : choice.together()) {
                                ChoiceView other = byChain.get(member.chain());
                                if (other == null || other.takenAtMs() == choice.takenAtMs()) {
                                    continue;
                                }
                                if (other.together().stream()
                                                .anyMatch(
                                                        id ->
                                                                id.chain()
                                                                        .equals(
                                                                                choice.backup()
                                                                                        .chain()))
                                        && !earlier.containsKey(name)) {
                                    setAtMs = Math.min(setAtMs, other.takenAtMs());
                                } else if (!earlier.containsKey(name)
                                        || earlier.containsKey(other.volume())
                                        || other.takenAtMs() < choice.takenAtMs()) {
                                    warnings.add(
                                            "%s was backed up together with %s, but their backups are of different instants"
                                                    .formatted(name, other.volume()));
                                }
                            }
                            long timeMs = setAtMs;
                            if (timeMs != choice.takenAtMs()) {
                                attempt(name, () -> choices.put(name, at(name, choice, timeMs)));
                            }
                        });
    }

    private ChoiceView at(String name, ChoiceView newer, long timeMs) {
        UUID chain = newer.backup().chain();
        ChoiceView older =
                client.choice(
                        store, chain.toString(), Optional.of(timeMs), Optional.empty(), false);
        if (older.takenAtMs() != timeMs) {
            throw incomplete("it has no backup of " + Wording.moment(timeMs));
        }
        return older.with(name, newer.warnings())
                .with(
                        name,
                        List.of(
                                "its newer backup "
                                        + newer.backup().number()
                                        + " is skipped, to match its consistency group"));
    }
}
