package io.mirach.server.admin.key;

import io.mirach.admin.StatusView;
import io.mirach.admin.key.MasterKeyView;
import io.mirach.key.TransitKeys;
import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.VolumeKey;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.MirachException;
import io.mirach.server.cluster.observation.KeyTroubles;
import io.mirach.server.keys.KeyProbes;
import io.mirach.server.metadata.MasterKeyChanges;
import io.mirach.server.metadata.MetaRecovery;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.key.MasterKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The views and the health of master keys. Never blocks. */
public record MasterKeyReports(MetaState state, KeyTroubles troubles) {
    List<MasterKeyView> all() {
        ClusterImage image = state.image().orElseThrow();
        Map<String, WrappedKey> oldest = KeyProbes.oldestInUse(image);
        Map<String, Long> volumes =
                image.volumes().values().stream()
                        .filter(volume -> volume.state() != Volume.State.DELETING)
                        .flatMap(volume -> VolumeKey.of(volume).stream())
                        .collect(
                                Collectors.groupingBy(VolumeKey::masterKey, Collectors.counting()));
        Map<String, MirachException> problems = troubles.all();
        return state.masterKeys()
                .all()
                .map(
                        key ->
                                new MasterKeyView(
                                        key.name(),
                                        key.project(),
                                        stateOf(key),
                                        key.encrypts(),
                                        key.latestSample(),
                                        volumes.getOrDefault(key.name(), 0L),
                                        key.checked().map(MasterKeyReports::versionOf),
                                        key.candidate().map(MasterKeyReports::versionOf),
                                        Optional.ofNullable(oldest.get(key.name()))
                                                .map(MasterKeyReports::versionOf),
                                        key.disabledAtMs(),
                                        Optional.ofNullable(problems.get(key.name()))
                                                .filter(any -> key.erasure().isEmpty())
                                                .map(MirachException::getMessage)))
                .toList();
    }

    private static String versionOf(WrappedKey wrapped) {
        return TransitKeys.versionIn(wrapped).id();
    }

    private MasterKeyView.State stateOf(MasterKey key) {
        if (key.erasure().isPresent()) {
            return MasterKeyChanges.isShredded(state, key)
                    ? MasterKeyView.State.SHREDDED
                    : MasterKeyView.State.SHREDDING;
        }
        if (key.disabledAtMs().isPresent()) {
            return MasterKeyView.State.DISABLED;
        }
        return key.checked().isPresent()
                ? MasterKeyView.State.ENABLED
                : MasterKeyView.State.UNCHECKED;
    }

    /**
     * No volume can tell that such a project was encrypted: it has none, or only ones that the map
     * had wrong.
     */
    private List<String> projectsInDoubt(MetaRecovery recovery) {
        ClusterImage image = state.image().orElseThrow();
        Set<String> proven =
                image.volumes().values().stream()
                        .filter(
                                volume ->
                                        !recovery.findings()
                                                .containsKey(Long.toString(volume.id().value())))
                        .map(Volume::project)
                        .collect(Collectors.toSet());
        return Stream.concat(
                        Stream.of(VolumeLabels.DEFAULT_PROJECT), image.projects().keySet().stream())
                .distinct()
                .filter(
                        name ->
                                !proven.contains(name)
                                        && state.masterKeys()
                                                .encrypting(image.project(name))
                                                .isEmpty())
                .sorted()
                .toList();
    }

    private List<StatusView.Reason> afterRecovery(boolean hasKeyService) {
        List<StatusView.Reason> reasons = new ArrayList<>();
        List<String> unsure =
                state.recovery()
                        .filter(
                                recovery ->
                                        hasKeyService
                                                && recovery.stockTaken()
                                                && recovery.awaitsCheck())
                        .map(this::projectsInDoubt)
                        .orElse(List.of());
        if (!unsure.isEmpty()) {
            reasons.add(
                    new StatusView.Reason(
                            StatusView.Health.WARN,
                            "ENCRYPTION_IN_DOUBT",
                            "projects that may have been encrypted shortly before the metadata group was lost: "
                                    + unsure.size(),
                            "encrypt those again before they get volumes; see docs/encrypted-projects.md",
                            unsure));
        }
        List<String> misplaced =
                MasterKeyChanges.misplaced(state).stream()
                        .map(
                                volume ->
                                        "volume "
                                                + volume.name()
                                                + " in project "
                                                + volume.project()
                                                + VolumeKey.of(volume)
                                                        .map(
                                                                key ->
                                                                        " has "
                                                                                + key.masterKey()
                                                                                + " of project "
                                                                                + key.project())
                                                        .orElse(" is not encrypted"))
                        .toList();
        if (!misplaced.isEmpty()) {
            reasons.add(
                    new StatusView.Reason(
                            StatusView.Health.WARN,
                            "ENCRYPTION_MISMATCH",
                            "volumes whose master key is not their project's: " + misplaced.size(),
                            "move each to its project; see docs/encrypted-projects.md",
                            misplaced));
        }
        return reasons;
    }

    /**
     * @param hasKeyService whether this node's configuration names one
     */
    public List<StatusView.Reason> reasons(boolean hasKeyService) {
        List<StatusView.Reason> reasons = afterRecovery(hasKeyService);
        SortedMap<String, MirachException> problems = troubles.all();
        state.masterKeys()
                .all()
                .filter(key -> key.erasure().isPresent())
                .forEach(key -> problems.remove(key.name()));
        if (!problems.isEmpty()) {
            MirachException first = problems.values().iterator().next();
            reasons.add(
                    new StatusView.Reason(
                            StatusView.Health.ERROR,
                            "MASTER_KEY_UNAVAILABLE",
                            "encrypted volumes may have to wait for their keys when they are attached: "
                                    + first.getMessage(),
                            first.remedy(),
                            problems.entrySet().stream()
                                    .map(
                                            each ->
                                                    each.getKey()
                                                            + ": "
                                                            + each.getValue().getMessage())
                                    .toList()));
        }
        List<String> disabled =
                state.masterKeys()
                        .all()
                        .filter(key -> stateOf(key) == MasterKeyView.State.DISABLED)
                        .map(key -> key.name() + " of project " + key.project())
                        .toList();
        if (!disabled.isEmpty()) {
            reasons.add(
                    new StatusView.Reason(
                            StatusView.Health.WARN,
                            "MASTER_KEY_DISABLED",
                            "master keys that are disabled, so that their volumes cannot be used: "
                                    + disabled.size(),
                            "mirach master-key enable KEY, or mirach project shred PROJECT --volumes",
                            disabled));
        }
        return reasons;
    }
}
