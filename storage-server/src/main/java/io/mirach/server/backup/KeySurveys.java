package io.mirach.server.backup;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.KeySurvey;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.backup.Problem;
import io.mirach.model.backup.WrappedChainKey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.WrappingKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Has workers find out which key versions each store needs. Only the leader's memory holds the
 * answers, and without one no version counts as unused. Never blocks.
 */
public final class KeySurveys {
    // A survey makes a few requests for each chain, which may cost money.
    private static final long PAUSE_MS_PER_CHAIN = 30_000;
    private static final long MIN_PAUSE_MS = 60_000;
    private static final long MAX_PAUSE_MS = 50 * 60_000;

    private final Backups backups;
    private final Workers workers;
    private final List<WrappedKey> samples = new ArrayList<>();
    private final Set<String> checked = new HashSet<>();

    public KeySurveys(Backups backups, Workers workers) {
        this.backups = backups;
        this.workers = workers;
        for (WrappingKey key : backups.keys().values()) {
            if (key.erasure().isEmpty()) {
                key.candidate().or(() -> sampleInUse(backups, key)).ifPresent(samples::add);
                if (!key.awaitsCheck()) {
                    checked.add(key.name());
                }
            }
        }
    }

    /** A key that came with a promotion has no sample, so its first chain's key stands in. */
    static Optional<WrappedKey> sampleInUse(Backups backups, WrappingKey key) {
        if (key.sample().isPresent()) {
            return key.sample();
        }
        return key.volume()
                .map(volume -> backups.chainsOf(volume).stream())
                .orElseGet(() -> backups.chains().values().stream())
                .filter(chain -> chain.terms().key().equals(key.name()) && chain.key().isPresent())
                .min(Comparator.comparingLong(chain -> chain.terms().begunAtMs()))
                .flatMap(Chain::key)
                .map(WrappedChainKey::wrapped);
    }

    private Stream<BackupStore> stores() {
        return samples.isEmpty() ? Stream.empty() : backups.stores().values().stream();
    }

    /** Any change of the keys or the store gives a new subject, which has no answer and is due. */
    private String subjectOf(BackupStore store) {
        return "keys/" + store.name() + " " + Objects.hash(store, samples, checked);
    }

    List<BackupPlan.Due> due() {
        return stores().map(this::due).toList();
    }

    private BackupPlan.Due due(BackupStore store) {
        BackupPlan.Due job =
                BackupPlan.Due.of(
                        subjectOf(store),
                        BackupPlan.Lane.KEYS,
                        store.name(),
                        () -> new BackupJob.SurveyKeys(store, samples, checked));
        long pauseMs =
                PAUSE_MS_PER_CHAIN * last(store, Long.MAX_VALUE).map(KeySurvey::chains).orElse(0);
        return new BackupPlan.Due(
                job.id(),
                job.width(),
                job.holder(),
                Math.max(MIN_PAUSE_MS, Math.min(MAX_PAUSE_MS, pauseMs)),
                job.overdueMs(),
                job.schedule(),
                job.job());
    }

    /** Surveys each store now. Cancel the futures to stop waiting. */
    public List<CompletableFuture<String>> refresh() {
        return stores().map(store -> workers.nextJob(subjectOf(store))).toList();
    }

    Optional<KeySurvey> last(BackupStore store, long maxAgeMs) {
        return workers.answer(subjectOf(store), maxAgeMs).flatMap(KeySurveys::parse);
    }

    private static Optional<KeySurvey> parse(String answer) {
        try {
            return Optional.ofNullable(Json.mapper().readValue(answer, KeySurvey.class));
        } catch (JsonProcessingException malformed) {
            return Optional.empty();
        }
    }

    /** Why there is no {@link #last} one. */
    Problem problem(BackupStore store) {
        return workers.problem(subjectOf(store))
                .orElse(
                        new Problem(
                                ErrorCode.TIMEOUT.name(),
                                "no worker has read its keys lately",
                                "check that a backup worker runs, and repeat the command"));
    }
}
