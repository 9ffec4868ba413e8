package io.mirach.server.backup;

import io.mirach.admin.backup.KeyView;
import io.mirach.admin.backup.work.KeySurvey;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.backup.Problem;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.WrappingKey;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The views of wrapping keys, from the log and the surveys of the stores. Never blocks. */
public final class KeyReports {
    private final Backups backups;
    private final KeySurveys surveys;

    private final Map<String, KeySurvey> byStore = new HashMap<>();

    public KeyReports(Backups backups, KeySurveys surveys, long maxAgeMs) {
        this.backups = backups;
        this.surveys = surveys;

        for (BackupStore store : backups.stores().values()) {
            surveys.last(store, maxAgeMs).ifPresent(last -> byStore.put(store.name(), last));
        }
    }

    /** By name. */
    public List<KeyView> all(Function<WrappingKey, Optional<String>> volumes) {
        Map<String, List<Chain>> byKey =
                backups.chains().values().stream()
                        .filter(chain -> chain.phase() != Chain.Phase.REMOVING)
                        .collect(Collectors.groupingBy(chain -> chain.terms().key()));
        return backups.keys().values().stream()
                .map(
                        key ->
                                view(
                                        key,
                                        volumes.apply(key),
                                        byKey.getOrDefault(key.name(), List.of())))
                .toList();
    }

    private Optional<KeySurvey.Finding> finding(WrappingKey key, BackupStore store) {
        return Optional.ofNullable(byStore.get(store.name()))
                .map(survey -> survey.keys().get(key.name()));
    }

    private static boolean differs(KeySurvey.Finding found) {
        return !found.sampleVersion().equals(found.newestVersion());
    }

    private KeyView view(WrappingKey key, Optional<String> volume, List<Chain> chains) {
        List<BackupStore> stores =
                key.erasure().isPresent() ? List.of() : List.copyOf(backups.stores().values());
        Optional<KeySurvey.Finding> versions =
                stores.stream()
                        .flatMap(store -> finding(key, store).stream())
                        .max(Comparator.comparing(KeyReports::differs));
        boolean unchecked = key.awaitsCheck() || versions.filter(KeyReports::differs).isPresent();
        KeyView.State state =
                key.erasure()
                        .map(this::stateOf)
                        .orElse(unchecked ? KeyView.State.UNCHECKED : KeyView.State.CHECKED);
        return new KeyView(
                key.name(),
                key.project(),
                volume,
                state,
                key.latestSample(),
                chains.size(),
                stores.stream().mapToInt(store -> behind(key, unchecked, store, chains)).sum(),
                versions.flatMap(KeySurvey.Finding::sampleVersion),
                versions.flatMap(KeySurvey.Finding::newestVersion),
                stores.stream().flatMap(store -> problem(key, store).stream()).findFirst());
    }

    private KeyView.State stateOf(long erasure) {
        return backups.erasure(erasure).confirmed().isPresent()
                ? KeyView.State.SHREDDED
                : KeyView.State.SHREDDING;
    }

    private int behind(WrappingKey key, boolean unchecked, BackupStore store, List<Chain> chains) {
        List<Chain> own =
                chains.stream().filter(chain -> chain.store().equals(store.name())).toList();
        Optional<KeySurvey.Finding> found = finding(key, store);
        if (found.isEmpty()) {
            // An unread store may hold another cluster's chains, unless the key's only volume is
            // backed up here.
            return Math.max(own.size(), key.volume().isPresent() && !chains.isEmpty() ? 0 : 1);
        }
        // The log also knows the chains that began after the survey.
        long logged =
                own.stream()
                        .flatMap(chain -> chain.key().stream())
                        .filter(wrapped -> unchecked || wrapped.rotation() < key.rotation())
                        .count();
        return Math.max((int) logged, found.map(KeySurvey.Finding::behind).orElse(0));
    }

    private Optional<Problem> problem(WrappingKey key, BackupStore store) {
        return finding(key, store)
                .map(KeySurvey.Finding::problem)
                .orElseGet(() -> Optional.of(surveys.problem(store)))
                .map(
                        why ->
                                new Problem(
                                        why.code(),
                                        "store " + store.name() + ": " + why.message(),
                                        why.remedy()));
    }
}
