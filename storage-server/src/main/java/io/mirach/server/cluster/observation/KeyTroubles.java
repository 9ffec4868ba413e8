package io.mirach.server.cluster.observation;

import io.mirach.model.Volume;
import io.mirach.model.VolumeKey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.MirachException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Why master keys could not be used lately, as the meta leader has seen it. Thread-safe. */
@NullMarked
public final class KeyTroubles {
    private final Map<String, MirachException> bySubject = new ConcurrentHashMap<>();
    private final Set<WrappedKey> suspects = ConcurrentHashMap.newKeySet();

    /**
     * @param subject a master key's name, or "node NAME"
     */
    public void failed(String subject, MirachException why) {
        bySubject.put(subject, why);
    }

    public void works(String subject) {
        bySubject.remove(subject);
    }

    /** A data key did not unwrap. Its master key does not work until that is tried again. */
    public void suspect(WrappedKey key) {
        suspects.add(key);
    }

    public Set<WrappedKey> suspects(String masterKey) {
        return suspects.stream()
                .filter(each -> each.key().equals(masterKey))
                .collect(Collectors.toSet());
    }

    /** These have unwrapped, or their volumes are gone. */
    public void acquit(Set<WrappedKey> keys) {
        suspects.removeAll(keys);
    }

    public void keepOnly(Set<String> subjects) {
        suspects.removeIf(each -> !subjects.contains(each.key()));
        bySubject.keySet().retainAll(subjects);
    }

    /** By subject, in that order. */
    public SortedMap<String, MirachException> all() {
        return new TreeMap<>(bySubject);
    }

    /** To follow a message about a volume that was not attached in time; mostly empty. */
    public String waitOf(Optional<Volume> volume) {
        return volume.flatMap(VolumeKey::of)
                .map(key -> bySubject.get(key.masterKey()))
                .map(why -> "; it waits for the volume's key: " + why.getMessage())
                .orElse("");
    }
}
