package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.Project;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.key.MasterKey;
import io.mirach.server.metadata.key.MasterKeys;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** What the {@link KeyCommand}s do. Each fails with a MirachException to refuse. Pure. */
@NullMarked
public final class MasterKeyChanges {
    private static final long SHRED_AFTER_MS = Duration.ofDays(7).toMillis();

    private MasterKeyChanges() {}

    static MetaTransition put(MetaState state, MasterKey key) {
        return MetaTransition.unchanged(state.with(state.masterKeys().with(key)));
    }

    static MetaTransition add(MetaState state, ClusterImage image, KeyCommand.AddMasterKey order) {
        Project project = project(image, order.project());
        String name = order.sample().key();
        if (!WrappedKey.isMaster(name)) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, name + " is not a master key");
        }
        MasterKeys keys = state.masterKeys();
        if (keys.byName().containsKey(name)) {
            MasterKey known = keys.named(name);
            if (known.belongsTo(project)) {
                return MetaTransition.unchanged(state);
            }
            // A recovery has found it, in a map that had an earlier project of its name.
            if (known.project().equals(project.name())
                    && !known.encrypts()
                    && keys.of(project).findAny().isEmpty()) {
                return put(state, known.givenTo(project));
            }
            throw conflict(
                    "master key " + name + " is another project's",
                    "mirach master-key create " + project.name());
        }
        for (MasterKey old : keys.of(project).toList()) {
            if (old.encrypts() || isUsed(old, image)) {
                throw conflict(
                        "project " + project.name() + " has master key " + old.name(),
                        "mirach master-key rotate " + old.name());
            }
            keys = keys.without(old);
        }
        return put(state.with(keys), MasterKey.added(project, order.sample()));
    }

    static MetaTransition check(MetaState state, KeyCommand.CheckMasterKey order) {
        MasterKey key = state.masterKeys().named(order.name());
        if (!key.latestSample().check().equals(order.check())) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_KEY,
                            "that is not the latest sample of master key " + key.name())
                    .withRemedy("repeat the check");
        }
        return put(state, key.asChecked());
    }

    static MetaTransition encrypt(MetaState state, ClusterImage image, String name) {
        Project project = project(image, name);
        if (state.masterKeys().encrypting(project).isPresent()) {
            return MetaTransition.unchanged(state);
        }
        requireClosed(state);
        MasterKey key =
                state.masterKeys()
                        .of(project)
                        .filter(each -> each.checked().isPresent())
                        .findFirst()
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                        ErrorCode.NO_SUCH_KEY,
                                                        "project "
                                                                + name
                                                                + " has no checked master key")
                                                .withRemedy(
                                                        "mirach master-key create "
                                                                + name
                                                                + "; mirach master-key check "
                                                                + name))
                        .requireEnabled();
        if (hasVolumes(image, name)) {
            throw conflict(
                    "project " + name + " has volumes, in use or in the trash",
                    "encrypt a new project, and copy them there; see docs/encrypted-projects.md");
        }
        // The default project needs a record, whose removal the holds can see.
        return MetaTransition.to(
                state.with(state.masterKeys().with(key.encrypting())),
                ImageEdit.put(image, project));
    }

    /** The map's version changes in any case, so that nodes forget whom they let read snapshots. */
    static MetaTransition disable(MetaState state, MasterKey key, long atMs) {
        if (key.disabledAtMs().isPresent()) {
            return MetaTransition.unchanged(state);
        }
        ClusterImage image = state.image().orElseThrow();
        MetaTransition done =
                MetaTransition.to(
                        put(state, key.disabled(Optional.of(atMs))).next(),
                        image.at(image.version() + 1));
        for (Volume volume :
                image.volumes().values().stream()
                        .filter(key::wraps)
                        .sorted(Comparator.comparing(Volume::id))
                        .toList()) {
            VolumeAccess before = image.accessTo(volume.id());
            VolumeAccess after =
                    before.withoutHosts(any -> true)
                            .releasing(any -> true, "its master key was disabled")
                            .withoutExports(any -> true)
                            .withMigration(Optional.empty());
            if (!after.equals(before)) {
                done =
                        AttachmentChanges.toAdmit(
                                done.next(), done.next().image().orElseThrow(), after);
            }
        }
        return done;
    }

    static MetaTransition enable(MetaState state, String name) {
        requireClosed(state);
        return put(
                state, state.masterKeys().named(name).disabled(Optional.empty()).requireEnabled());
    }

    static MetaTransition shred(
            MetaState state, ClusterImage image, KeyCommand.ShredProject order) {
        MasterKey key =
                state.masterKeys()
                        .encrypting(project(image, order.project()))
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                        ErrorCode.NO_SUCH_KEY,
                                                        "project "
                                                                + order.project()
                                                                + " is not encrypted")
                                                .withRemedy("leave out --volumes"));
        if (key.erasure().isPresent()) {
            return MetaTransition.to(state, image, state.counters(), key.erasure().get());
        }
        for (Volume volume : misplaced(state)) {
            if (volume.project().equals(order.project())) {
                throw conflict(
                        "volume "
                                + volume.name()
                                + " is not encrypted with the project's master key",
                        "delete it, or move it to another project");
            }
        }
        if (!order.now()
                && key.disabledAtMs()
                        .filter(since -> order.atMs() - since >= SHRED_AFTER_MS)
                        .isEmpty()) {
            throw conflict(
                    "the master key of project "
                            + order.project()
                            + " has not been disabled for seven days",
                    "run 'mirach master-key disable "
                            + order.project()
                            + "' and wait, or add --now");
        }
        BackupEdit edit = new BackupEdit(disable(state, key, order.atMs()).next());
        long erasure =
                new BackupChange.OrderErasure(
                                order.project(),
                                Optional.empty(),
                                Optional.empty(),
                                order.actor(),
                                order.atMs())
                        .applyTo(edit, List.of(key.name()));
        MetaTransition done = edit.done(erasure);
        MasterKeys keys = done.next().masterKeys();
        return new MetaTransition(
                done.next().with(keys.with(keys.named(key.name()).erasedBy(erasure))),
                done.reply());
    }

    static MetaTransition release(MetaState state, ClusterImage image, VolumeId id) {
        releasable(state, image.volumes().find(id).orElseThrow(() -> Confinement.noSuchVolume(id)));
        return MetaTransition.unchanged(state);
    }

    /** The volume's key, if anybody may have it now. {@link Rights} says who. */
    public static VolumeKey releasable(MetaState state, Volume volume) {
        requireClosed(state);
        state.masterKeys().requireEnabled(volume);
        return VolumeKey.of(volume)
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.INVALID_ARGUMENT,
                                        "volume " + volume.name() + " is not encrypted"));
    }

    /** The volumes whose master key is not their project's, by id. Only a recovery leaves such. */
    public static List<Volume> misplaced(MetaState state) {
        ClusterImage image = state.image().orElseThrow();
        MasterKeys keys = state.masterKeys();
        if (state.recovery().isEmpty() || keys.byName().isEmpty()) {
            return List.of();
        }
        Map<String, Optional<String>> needed = new HashMap<>();
        return image.volumes().values().stream()
                .filter(volume -> volume.state() != Volume.State.DELETING)
                .filter(
                        volume ->
                                !VolumeKey.of(volume)
                                        .map(VolumeKey::masterKey)
                                        .equals(
                                                needed.computeIfAbsent(
                                                        volume.project(),
                                                        name ->
                                                                keys.encrypting(image.project(name))
                                                                        .map(MasterKey::name))))
                .sorted(Comparator.comparing(Volume::id))
                .toList();
    }

    /** Whether the key service has confirmed that the key is gone. */
    public static boolean isShredded(MetaState state, MasterKey key) {
        return key.erasure().flatMap(id -> state.backups().erasure(id).confirmed()).isPresent();
    }

    static boolean isClosed(MetaState state) {
        return state.security().filter(known -> known.trust().closed()).isPresent();
    }

    private static void requireClosed(MetaState state) {
        if (!isClosed(state)) {
            throw conflict(
                    "encrypted projects need a cluster that enforces authentication",
                    "mirach cluster enforce-auth; see docs/upgrade.md");
        }
    }

    static boolean isUsed(MasterKey key, ClusterImage image) {
        return image.volumes().values().stream().anyMatch(key::wraps);
    }

    static boolean hasVolumes(ClusterImage image, String project) {
        return image.volumes().values().stream()
                .anyMatch(
                        volume ->
                                volume.project().equals(project)
                                        && volume.state() != Volume.State.DELETING);
    }

    private static Project project(ClusterImage image, String name) {
        if (!image.hasProject(name)) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_PROJECT, "there is no project '" + name + "'")
                    .withRemedy("mirach project set " + name);
        }
        return image.project(name);
    }

    static MirachException conflict(String detail, String remedy) {
        return new MirachException(ErrorCode.CONFLICT, detail).withRemedy(remedy);
    }

    /** After a recovery, brings back the project and the master key that a found volume names. */
    static MetaState restored(MetaState state, VolumeKey found, long atMs) {
        ClusterImage image = state.image().orElseThrow();
        if (!image.projects().containsKey(found.project())) {
            image =
                    ImageEdit.put(
                            image,
                            new Project(found.project(), Project.Quota.NONE, found.projectId()));
        }
        Project project = image.project(found.project());
        MasterKeys keys = state.masterKeys();
        MasterKey key =
                keys.all()
                        .filter(
                                known ->
                                        known.name().equals(found.masterKey())
                                                && known.checked().isPresent())
                        .findFirst()
                        .orElse(MasterKey.found(found).disabled(Optional.of(atMs)));
        boolean encrypts = key.belongsTo(project) && keys.encrypting(project).isEmpty();
        return state.with(image, state.counters())
                .with(keys.with(encrypts ? key.encrypting() : key));
    }
}
