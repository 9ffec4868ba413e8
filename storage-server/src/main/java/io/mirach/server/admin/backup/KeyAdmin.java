package io.mirach.server.admin.backup;

import io.mirach.admin.backup.AddKeyRequest;
import io.mirach.admin.backup.DestroyedKeysRequest;
import io.mirach.admin.backup.ErasureCertificateView;
import io.mirach.admin.backup.ErasureRequest;
import io.mirach.admin.backup.ErasureView;
import io.mirach.admin.backup.KeyCheckRequest;
import io.mirach.admin.backup.KeyView;
import io.mirach.admin.backup.StoredKeyView;
import io.mirach.admin.backup.work.BackupJob;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Volume;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.backup.WrappedKey;
import io.mirach.model.trust.Grant;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.backup.KeySurveys;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Erasure;
import io.mirach.server.metadata.backup.WrappingKey;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Wrapping keys and erasures. */
public final class KeyAdmin {
    private static final int KEYS_PER_ENTRY = 32;
    private static final int CHAINS_PER_ANSWER = 32;
    private static final int SURVEY_WAIT_SECONDS = 5;
    // A large store takes longer than a request waits, so a repetition gets that survey's answer.
    private static final long SURVEY_VALID_MS = 300_000;

    private final BackupDesk desk;

    private final UnaryOperator<String> masterAbsence;

    /**
     * @param masterAbsence what the key service says of a master key that is gone; fails if it is
     *     not
     */
    public KeyAdmin(BackupDesk desk, UnaryOperator<String> masterAbsence) {
        this.masterAbsence = masterAbsence;
        this.desk = desk;
    }

    /** By name. Has the stores surveyed first. */
    public List<KeyView> keys() {
        Backups backups = desk.backups();
        if (desk.workers().areMissing()) {
            return desk.reports().keys(0);
        }
        List<CompletableFuture<String>> surveys = new KeySurveys(backups, desk.workers()).refresh();
        try {
            CompletableFuture<?> all =
                    CompletableFuture.allOf(surveys.toArray(CompletableFuture[]::new));
            for (int waited = 0; waited < SURVEY_WAIT_SECONDS && !all.isDone(); waited++) {
                BackupDesk.awaits(all);
            }
        } finally {
            surveys.forEach(each -> each.cancel(false));
        }
        return desk.reports().keys(SURVEY_VALID_MS);
    }

    /** A worker is asked for more as the stream goes on. */
    public Stream<StoredKeyView> storedKeys(String name, Optional<UUID> after) {
        BackupStore store = desk.backups().store(name);
        Function<Optional<UUID>, StoredKeyView[]> page =
                last ->
                        desk.ask(
                                new BackupJob.ListKeys(store, last, CHAINS_PER_ANSWER),
                                StoredKeyView[].class);
        return Stream.iterate(
                        page.apply(after),
                        some -> some.length > 0,
                        some -> page.apply(Optional.of(some[some.length - 1].chain())))
                .flatMap(Stream::of);
    }

    public KeyView add(AddKeyRequest request) {
        Optional<Volume> volume = request.volume().map(desk::volume);
        return change(
                request.name(),
                new BackupChange.AddKey(
                        volume.map(Volume::project).or(request::project).orElseThrow(),
                        volume.map(Volume::id),
                        sample(request.name())));
    }

    public KeyView check(String key, KeyCheckRequest request) {
        if (request.file().isPresent()
                && desk.leader().level().inForce() >= ClusterLevel.SAFE_DEFAULTS) {
            requireCopy(desk.backups().key(key).name(), request.file().get());
        }
        return change(key, new BackupChange.CheckKey(key, WrappedKey.checkOf(request.plain())));
    }

    private void requireCopy(String key, String file) {
        desk.awaitWorker();
        for (String worker : desk.workers().alive()) {
            if (desk.ask(new BackupJob.HasKeyFile(key, file), Optional.of(worker), Boolean.class)) {
                throw new MirachException(
                                ErrorCode.INVALID_ARGUMENT,
                                "that is the key file of backup worker " + worker + ", not a copy")
                        .withRemedy(
                                "copy it to a place outside this site, and name that folder with --keys");
            }
        }
    }

    public KeyView rotate(String key) {
        return change(key, new BackupChange.AddKeyVersion(sample(desk.backups().key(key).name())));
    }

    private WrappedKey sample(String key) {
        if (desk.leader().isDryRun() && key.endsWith(WrappedKey.placeholder(""))) {
            desk.awaitWorker();
            return new WrappedKey(key, "", "");
        }
        return sampleOfAll(
                desk.workers().alive(),
                (worker, other) ->
                        desk.ask(new BackupJob.WrapSample(key, other), worker, WrappedKey.class));
    }

    /**
     * Each worker unwraps the sample of the one before it, in a ring. So all wrap by the same
     * version, and a copy of the key that opens one sample opens the backups of all.
     */
    static WrappedKey sampleOfAll(
            List<String> workers,
            BiFunction<Optional<String>, Optional<WrappedKey>, WrappedKey> ask) {
        WrappedKey sample =
                ask.apply(workers.stream().reduce((one, next) -> next), Optional.empty());
        for (String worker : workers) {
            sample = ask.apply(Optional.of(worker), Optional.of(sample));
        }
        return sample;
    }

    private KeyView change(String key, BackupChange change) {
        desk.change(change);
        return desk.reports().keys(SURVEY_VALID_MS).stream()
                .filter(view -> view.name().equals(key))
                .findFirst()
                .orElseThrow();
    }

    public ErasureView orderErasure(ErasureRequest request) {
        Optional<WrappingKey> own = request.volume().map(this::keyOfVolume);
        if (!request.allSites()) {
            requireUnshared(
                    key ->
                            own.isPresent()
                                    ? key.volume().equals(own.get().volume())
                                    : request.project().equals(Optional.of(key.project())));
        }
        long id =
                desk.change(
                        new BackupChange.OrderErasure(
                                own.map(WrappingKey::project).or(request::project).orElseThrow(),
                                own.flatMap(WrappingKey::volume),
                                own.flatMap(desk.reports()::volumeOf),
                                desk.leader().caller().described(),
                                desk.time().nowMs()));
        return BackupReports.view(desk.backups().erasure(id));
    }

    /** Fails if shredding the project would destroy another cluster's backups. */
    public void requireUnshared(String project) {
        requireUnshared(key -> key.project().equals(project));
    }

    /** A promoted standby takes its source's key, so both sites' chains may be under it. */
    private void requireUnshared(Predicate<WrappingKey> doomed) {
        Set<String> keys =
                desk.backups().keys().values().stream()
                        .filter(key -> key.erasure().isEmpty() && doomed.test(key))
                        .map(WrappingKey::name)
                        .collect(Collectors.toSet());
        if (keys.isEmpty()) {
            return;
        }
        for (String store : desk.backups().stores().keySet()) {
            Optional<StoredKeyView> foreign = foreignChain(store, keys);
            if (foreign.isPresent()) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                "key %s also protects another cluster's backups: chain %s of %s in store %s"
                                        .formatted(
                                                foreign.get().key().orElseThrow(),
                                                foreign.get().chain(),
                                                foreign.get().volume().orElse("an unknown volume"),
                                                store))
                        .withRemedy(
                                "give that cluster a new key and remove those chains there, or add --all-sites to destroy them too; see 'mirach key usage "
                                        + store
                                        + "'");
            }
        }
    }

    private Optional<StoredKeyView> foreignChain(String store, Set<String> keys) {
        // The removal of an own chain may end while the store is listed.
        Set<UUID> ownBefore = desk.backups().chains().keySet();
        try {
            return storedKeys(store, Optional.empty())
                    .filter(
                            each ->
                                    each.backups() > 0
                                            && each.key().filter(keys::contains).isPresent())
                    .filter(each -> !ownBefore.contains(each.chain()))
                    .filter(each -> !desk.backups().chains().containsKey(each.chain()))
                    .findFirst();
        } catch (MirachException e) {
            throw new MirachException(
                            e.code(),
                            "cannot tell whether other clusters use the key in store "
                                    + store
                                    + ": "
                                    + e.getMessage(),
                            e)
                    .withRemedy(
                            Stream.of(
                                            e.remedy(),
                                            "to destroy any such backups too, add --all-sites")
                                    .filter(step -> !step.isEmpty())
                                    .collect(Collectors.joining("; ")));
        }
    }

    /** Deleted volumes may have had the same name; then only the name of a key tells them apart. */
    private WrappingKey keyOfVolume(String name) {
        Backups all = desk.backups();
        BackupReports reports = desk.reports();
        List<WrappingKey> keys =
                all.keys().values().stream()
                        .filter(
                                key ->
                                        key.volume().isPresent()
                                                && (key.name().equals(name)
                                                        || reports.volumeOf(key)
                                                                .equals(Optional.of(name))))
                        .filter(
                                key ->
                                        key.erasure()
                                                .flatMap(id -> all.erasure(id).confirmed())
                                                .isEmpty())
                        .toList();
        if (keys.isEmpty()) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_KEY, "no volume '" + name + "' has a key of its own")
                    .withRemedy(
                            "see 'mirach key ls'; a project's key goes by 'mirach project shred'");
        }
        if (Stream.concat(
                                keys.stream().flatMap(key -> key.volume().stream()),
                                desk.leader().image().volumeNamed(name).map(Volume::id).stream())
                        .distinct()
                        .count()
                > 1) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "several volumes have or had the name '" + name + "'")
                    .withRemedy("name the volume by its key; see 'mirach key ls'");
        }
        return keys.get(0);
    }

    /** Goes on where an earlier call broke off. */
    public ErasureCertificateView certify(long id, DestroyedKeysRequest request) {
        Erasure erasure = desk.backups().erasure(id);
        List<String> keys =
                erasure.keys().stream().filter(key -> !erasure.answers().containsKey(key)).toList();
        for (int from = 0; from < keys.size(); from += KEYS_PER_ENTRY) {
            Map<String, Map<String, String>> answers = new TreeMap<>();
            keys.subList(from, Math.min(keys.size(), from + KEYS_PER_ENTRY))
                    .forEach(key -> answers.put(key, answersAbout(key, request)));
            desk.change(
                    new BackupChange.ConfirmErasure(
                            id, answers, desk.leader().caller().described(), desk.time().nowMs()));
        }
        return certificate(id);
    }

    private Map<String, String> answersAbout(String key, DestroyedKeysRequest request) {
        Map<String, String> answers = new TreeMap<>();
        answers.put(
                "key officer",
                Optional.ofNullable(request.answers().get(key))
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                ErrorCode.INVALID_ARGUMENT,
                                                "the answer about key " + key + " is missing")));
        if (WrappedKey.isMaster(key)) {
            answers.put("metadata leader", masterAbsence.apply(key));
            return answers;
        }
        List<String> alive = desk.workers().alive();
        if (alive.isEmpty()) {
            throw desk.noWorker();
        }
        // Each may have a copy of a key file.
        for (String worker :
                desk.leader()
                        .state()
                        .security()
                        .map(security -> security.trust().gateways(Grant::runsBackups))
                        .orElse(Set.of())) {
            if (!alive.contains(worker)) {
                throw new MirachException(
                                ErrorCode.NO_BACKUP_WORKER,
                                "backup worker "
                                        + worker
                                        + " does not run, so it cannot show that it lacks the key")
                        .withRemedy("start or remove it, then repeat the command");
            }
        }
        alive.forEach(
                worker ->
                        answers.put(
                                "worker " + worker,
                                desk.ask(
                                        new BackupJob.MissKey(key),
                                        Optional.of(worker),
                                        String.class)));
        return answers;
    }

    public ErasureCertificateView certificate(long id) {
        return ErasureCertificate.of(
                desk.backups().erasure(id), desk.leader().state(), desk.leader().secrets());
    }
}
