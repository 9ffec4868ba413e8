package io.mirach.server.admin.key;

import io.mirach.admin.StatusView;
import io.mirach.admin.key.MasterKeyView;
import io.mirach.backup.key.TransitKeys;
import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.VolumeKey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.MirachException;
import io.mirach.server.cluster.observation.KeyTroubles;
import io.mirach.server.keys.KeyProbes;
import io.mirach.server.metadata.MasterKeyChanges;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.key.MasterKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Collectors;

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

    public List<StatusView.Reason> reasons() {
        List<StatusView.Reason> reasons = new ArrayList<>();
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
