package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.key.MasterKey;
import io.mirach.server.metadata.key.MasterKeys;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * What encrypted projects forbid other commands. It goes by what a command has changed, so it holds
 * for every command, also for one that raced a {@link KeyCommand}. Pure.
 */
@NullMarked
final class KeyHolds {
    private KeyHolds() {}

    /** What a command came to, or a refusal. */
    static MetaTransition after(MetaCommand command, MetaState before, MetaTransition made) {
        // These have seen to it themselves, or must not be refused.
        if (command instanceof CheckedOrder
                || command instanceof AllOf
                || command instanceof RecoveryCommand
                || made.reply().code() != ErrorCode.OK) {
            return made;
        }
        try {
            requireStillClosed(before, made.next());
            if (made.next().version() == before.version()) {
                return made;
            }
            ClusterImage was = before.image().orElseThrow();
            ClusterImage now = made.next().image().orElseThrow();
            for (VolumeId id : new TreeSet<>(now.volumesChangedSince(was))) {
                now.volumes()
                        .find(id)
                        .ifPresent(volume -> requireAllowed(made.next(), was, now, volume));
            }
            return now.projects().size() < was.projects().size()
                    ? new MetaTransition(withoutRemovedProjects(was, made.next()), made.reply())
                    : made;
        } catch (MirachException e) {
            return MetaTransition.refuse(before, e.code(), e.getMessage(), e.remedy());
        }
    }

    private static void requireStillClosed(MetaState before, MetaState after) {
        if (MasterKeyChanges.isClosed(before) && !MasterKeyChanges.isClosed(after)) {
            after.masterKeys()
                    .all()
                    .filter(key -> key.encrypts() && key.erasure().isEmpty())
                    .findFirst()
                    .ifPresent(
                            key -> {
                                throw MasterKeyChanges.conflict(
                                        "project "
                                                + key.project()
                                                + " is encrypted, so the cluster must enforce authentication",
                                        "mirach master-key ls");
                            });
        }
    }

    private static void requireAllowed(
            MetaState state, ClusterImage was, ClusterImage now, Volume volume) {
        MasterKeys keys = state.masterKeys();
        Optional<Volume> old = was.volumes().find(volume.id());
        boolean enters = old.filter(known -> known.project().equals(volume.project())).isEmpty();
        boolean gainsUser = gainsUser(was.accessTo(volume.id()), now.accessTo(volume.id()));
        if (!enters && !gainsUser) {
            return;
        }
        Optional<String> needed =
                keys.encrypting(now.project(volume.project())).map(MasterKey::name);
        Optional<String> own = VolumeKey.of(volume).map(VolumeKey::masterKey);
        // A volume that a recovery has found keeps its key, in a project that has none.
        if (!own.equals(needed) && (enters || needed.isPresent())) {
            throw MasterKeyChanges.conflict(
                    needed.isPresent()
                            ? "project "
                                    + volume.project()
                                    + " is encrypted, and volume "
                                    + volume.name()
                                    + " does not have its key"
                            : "volume "
                                    + volume.name()
                                    + " is encrypted, and project "
                                    + volume.project()
                                    + " is not",
                    "create a new volume in that project, and copy the data; see docs/encrypted-projects.md");
        }
        if (enters
                && own.isEmpty()
                && state.recovery().filter(MetaRecovery::awaitsCheck).isPresent()
                && keys.of(now.project(volume.project()))
                        .anyMatch(key -> key.checked().isPresent())) {
            throw MasterKeyChanges.conflict(
                    "project "
                            + volume.project()
                            + " has a master key, and the recovery may have forgotten that it is encrypted",
                    "mirach project set "
                            + volume.project()
                            + " --encrypt; or finish the recovery");
        }
        if (old.isEmpty() || gainsUser) {
            keys.requireEnabled(volume);
        }
    }

    private static boolean gainsUser(VolumeAccess was, VolumeAccess now) {
        return now.exports().size() > was.exports().size()
                || now.hosts().size() > was.hosts().size()
                || now.held().anyMatch(each -> was.attachment(each.epoch()).isEmpty());
    }

    /** The next project of that name must not get the key, and must not be taken for encrypted. */
    private static MetaState withoutRemovedProjects(ClusterImage was, MetaState state) {
        ClusterImage now = state.image().orElseThrow();
        MasterKeys keys = state.masterKeys();
        for (MasterKey key : state.masterKeys().all().toList()) {
            String project = key.project();
            if (was.projects().containsKey(project)
                    && !now.projects().containsKey(project)
                    && key.belongsTo(was.project(project))) {
                if (key.encrypts()
                        && (!MasterKeyChanges.isShredded(state, key)
                                || MasterKeyChanges.hasVolumes(now, project)
                                || MasterKeyChanges.isUsed(key, now))) {
                    throw MasterKeyChanges.conflict(
                            "project " + project + " is encrypted",
                            "run 'mirach project shred "
                                    + project
                                    + " --volumes', and delete the volumes of its key");
                }
                keys = MasterKeyChanges.isUsed(key, now) ? keys : keys.without(key);
            }
        }
        return state.with(keys);
    }
}
