package io.mirach.server.metadata.key;

import io.mirach.model.Project;
import io.mirach.model.Volume;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Optional;
import java.util.stream.Stream;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/** All master keys, by name and in that order. Immutable. */
public record MasterKeys(PMap<String, MasterKey> byName) {
    public static final MasterKeys NONE = new MasterKeys(TreePMap.empty());

    public Stream<MasterKey> all() {
        return byName.values().stream();
    }

    /** Fails with NO_SUCH_KEY. */
    public MasterKey named(String name) {
        return Optional.ofNullable(byName.get(name))
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.NO_SUCH_KEY,
                                                "there is no master key '" + name + "'")
                                        .withRemedy("mirach master-key ls"));
    }

    /** One at most, unless a recovery has found more. */
    public Stream<MasterKey> of(Project project) {
        return all().filter(key -> key.belongsTo(project));
    }

    /** Empty unless the project is encrypted. */
    public Optional<MasterKey> encrypting(Project project) {
        return of(project).filter(MasterKey::encrypts).findFirst();
    }

    /** Fails with KEY_UNAVAILABLE if nobody may use the volume's data key now. */
    public void requireEnabled(Volume volume) {
        VolumeKey.of(volume).ifPresent(key -> named(key.masterKey()).requireEnabled());
    }

    public MasterKeys with(MasterKey key) {
        return new MasterKeys(byName.plus(key.name(), key));
    }

    public MasterKeys without(MasterKey key) {
        return new MasterKeys(byName.minus(key.name()));
    }

    /** After a recovery of the meta group, which may have forgotten that a key was disabled. */
    public MasterKeys disabledSince(long atMs) {
        MasterKeys next = this;
        for (MasterKey key : byName.values()) {
            next = next.with(key.disabled(Optional.of(atMs)));
        }
        return next;
    }
}
