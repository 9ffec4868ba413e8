package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Layout;
import io.mirach.model.Pool;
import io.mirach.model.Project;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeTable;
import io.mirach.protocol.ErrorCode;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Projects and what they may have. Pure. */
final class ProjectChanges {
    private ProjectChanges() {}

    /** Only a new project gets the defaults and the id. */
    static MetaTransition set(
            MetaState state,
            ClusterImage image,
            String name,
            Project.QuotaChange change,
            Project.Quota defaults,
            Optional<Long> id) {
        for (String pool : change.maxBytesInPools().orElse(Map.of()).keySet()) {
            if (Layout.of(image).pool(pool).isEmpty()) {
                return MetaTransition.refuse(
                        state,
                        ErrorCode.NO_SUCH_POOL,
                        "there is no pool '" + pool + "'",
                        "mirach pool ls");
            }
        }
        try {
            Project before =
                    image.hasProject(name) ? image.project(name) : new Project(name, defaults, id);
            Project after = new Project(name, change.applyTo(before.quota()), before.id());
            return after.equals(image.projects().get(name))
                    ? MetaTransition.unchanged(state)
                    : MetaTransition.to(state, ImageEdit.put(image, after));
        } catch (IllegalArgumentException e) {
            return MetaTransition.refuse(state, ErrorCode.INVALID_ARGUMENT, e.getMessage());
        }
    }

    static MetaTransition remove(MetaState state, ClusterImage image, String name) {
        if (!image.projects().containsKey(name)) {
            return MetaTransition.unchanged(state);
        }
        long volumes =
                image.volumes().values().stream()
                        .filter(volume -> volume.state() != Volume.State.DELETING)
                        .filter(volume -> volume.lifecycle().labels().project().equals(name))
                        .count();
        return volumes > 0 && !name.equals(VolumeLabels.DEFAULT_PROJECT)
                ? MetaTransition.refuse(
                        state,
                        ErrorCode.CONFLICT,
                        "project " + name + " has volumes, in use or in the trash: " + volumes,
                        "mirach volume ls --project " + name + "; mirach trash ls")
                : MetaTransition.to(state, ImageEdit.removeProject(image, name));
    }

    static MetaTransition setLabels(
            MetaState state, ClusterImage image, VolumeCommand.SetLabels command) {
        Optional<String> project = command.change().project();
        if (project.isPresent() && !image.hasProject(project.get())) {
            return noSuchProject(state, project.get());
        }
        try {
            return VolumeChanges.change(
                    state,
                    image,
                    command.volume(),
                    volume ->
                            volume.with(
                                    volume.lifecycle()
                                            .with(
                                                    command.change()
                                                            .applyTo(
                                                                    volume.lifecycle().labels()))));
        } catch (IllegalArgumentException e) {
            return MetaTransition.refuse(state, ErrorCode.INVALID_ARGUMENT, e.getMessage());
        }
    }

    static MetaTransition noSuchProject(MetaState state, String name) {
        return MetaTransition.refuse(
                state,
                ErrorCode.NO_SUCH_PROJECT,
                "there is no project '" + name + "'",
                "see 'mirach project ls', or make it: mirach project set " + name);
    }

    /**
     * What a change came to, or a refusal if a project or a pool has more than it may because of
     * it. One that has too much since its quota was lowered may go on as it is, and shrink.
     */
    static MetaTransition withinQuota(MetaState before, MetaTransition made) {
        if (made.next().equals(before)) {
            return made;
        }
        ClusterImage from = before.image().orElseThrow();
        ClusterImage to = made.next().image().orElseThrow();
        List<Project> projects =
                to.volumes().changedSince(from.volumes()).stream()
                        .flatMap(id -> to.volumes().find(id).stream())
                        .map(volume -> to.project(volume.project()))
                        .distinct()
                        .filter(project -> !project.quota().equals(Project.Quota.NONE))
                        .sorted(Comparator.comparing(Project::name))
                        .toList();
        for (Project project : projects) {
            Project.Use had = from.volumes().useOf(project.name());
            Project.Use has = to.volumes().useOf(project.name());
            Project.Quota quota = project.quota();
            Optional<MetaTransition> refusal =
                    refusal(before, project, "bytes", had.bytes(), has.bytes(), quota.maxBytes())
                            .or(
                                    () ->
                                            refusal(
                                                    before,
                                                    project,
                                                    "volumes",
                                                    had.volumes(),
                                                    has.volumes(),
                                                    quota.maxVolumes()))
                            .or(
                                    () ->
                                            refusal(
                                                    before,
                                                    project,
                                                    "snapshots",
                                                    had.snapshots(),
                                                    has.snapshots(),
                                                    quota.maxSnapshots()))
                            .or(() -> trashFull(before, project, from.volumes(), to.volumes()));
            if (refusal.isPresent()) {
                return refusal.get();
            }
        }
        return to.volumes().changedSince(from.volumes()).stream()
                .sorted()
                .flatMap(id -> to.volumes().find(id).stream())
                .filter(volume -> needsMore(from, volume))
                .flatMap(
                        volume ->
                                Stream.concat(
                                                Stream.of(to.poolOf(volume)),
                                                made
                                                        .next()
                                                        .moves()
                                                        .poolChangeOf(to, volume)
                                                        .map(change -> change.otherPool(to))
                                                        .stream())
                                        .flatMap(
                                                pool ->
                                                        poolFull(
                                                                before,
                                                                made.next(),
                                                                volume.project(),
                                                                pool)
                                                                .stream()))
                .findFirst()
                .orElse(made);
    }

    /** Sums by pool look at every group, so only changes that may add to one pay for that. */
    private static boolean needsMore(ClusterImage from, Volume volume) {
        return Project.Use.bytesOf(volume)
                > from.volumes()
                        .find(volume.id())
                        .filter(old -> old.project().equals(volume.project()))
                        .map(Project.Use::bytesOf)
                        .orElse(0L);
    }

    /** A volume that changes its pool counts in both. */
    private static long bytesIn(MetaState state, String pool) {
        return state.image().orElseThrow().bytesByPool().getOrDefault(pool, 0L)
                + PoolChanges.bytesInTransit(state, pool, any -> true);
    }

    static Optional<MetaTransition> poolFull(
            MetaState state, MetaState next, String project, String pool) {
        ClusterImage to = next.image().orElseThrow();
        Optional<Long> own = to.project(project).quota().maxBytesIn(pool);
        if (own.isPresent()) {
            long has =
                    to.bytesByPool(project).getOrDefault(pool, 0L)
                            + PoolChanges.bytesInTransit(
                                    next, pool, volume -> volume.project().equals(project));
            if (has > own.get()) {
                return Optional.of(
                        MetaTransition.refuse(
                                state,
                                ErrorCode.OVER_QUOTA,
                                "project %s may have %s bytes in pool %s, and would have %s"
                                        .formatted(project, own.get(), pool, has),
                                "see 'mirach project ls'; an administrator may raise it: mirach project set %s --max-bytes-in %s=SIZE"
                                        .formatted(project, pool)));
            }
        }
        // No figures: they would tell a tenant what others have.
        return Layout.of(to)
                .pool(pool)
                .flatMap(Pool::maxBytes)
                .filter(max -> bytesIn(next, pool) > Math.max(max, bytesIn(state, pool)))
                .map(
                        max ->
                                MetaTransition.refuse(
                                        state,
                                        ErrorCode.OVER_QUOTA,
                                        "the volumes in pool " + pool + " would exceed its quota",
                                        "an administrator may raise it: mirach pool set "
                                                + pool
                                                + " --max-bytes SIZE"));
    }

    private static Optional<MetaTransition> refusal(
            MetaState state, Project project, String what, long had, long has, long max) {
        return max == Project.Quota.UNLIMITED || has <= max || has <= had
                ? Optional.empty()
                : Optional.of(
                        MetaTransition.refuse(
                                state,
                                ErrorCode.OVER_QUOTA,
                                "project "
                                        + project.name()
                                        + " may have "
                                        + max
                                        + " "
                                        + what
                                        + ", and would have "
                                        + has,
                                "see 'mirach project ls'; an administrator may raise it: mirach"
                                        + " project set "
                                        + project.name()
                                        + " --max-"
                                        + what
                                        + " N"));
    }

    private static Optional<MetaTransition> trashFull(
            MetaState state, Project project, VolumeTable from, VolumeTable to) {
        // The sum takes a look at all of the project's trash, so only changes that add to it pay
        // for that.
        if (project.quota().maxTrashBytes().isEmpty()
                || to.changedSince(from).stream()
                        .allMatch(
                                id ->
                                        trashBytes(to, id, project)
                                                <= trashBytes(from, id, project))) {
            return Optional.empty();
        }
        long max = project.quota().maxTrashBytes().get();
        long has = to.trashBytesOf(project.name());
        return has - exemptTrashBytes(state, to, project.name()) <= max
                ? Optional.empty()
                : Optional.of(
                        MetaTransition.refuse(
                                state,
                                ErrorCode.OVER_QUOTA,
                                "project %s may keep %s bytes in the trash and for clones, and would keep %s"
                                        .formatted(project.name(), max, has),
                                "purge what 'mirach trash ls' shows, or flatten clones; an administrator may raise it: mirach project set "
                                        + project.name()
                                        + " --max-trash SIZE"));
    }

    /**
     * Drivers keep the trash full, and that must not stop clones. So restorable volumes count only
     * against a change that adds one.
     */
    static long exemptTrashBytes(MetaState before, VolumeTable to, String project) {
        long bytes = to.restorableBytesOf(project);
        return before.level().inForce() >= ClusterLevel.SAFE_DEFAULTS
                        && bytes
                                <= before.image().orElseThrow().volumes().restorableBytesOf(project)
                ? bytes
                : 0;
    }

    private static long trashBytes(VolumeTable volumes, VolumeId id, Project project) {
        return volumes.find(id)
                .filter(volume -> volume.project().equals(project.name()))
                .map(volumes::trashBytesIn)
                .orElse(0L);
    }

    /** OVER_QUOTA if a lock that is set now would last longer than the project allows. */
    static Optional<MetaTransition> lockTooLong(
            MetaState state, Project project, long untilMs, long nowMs) {
        return project.quota()
                .maxLockMs()
                .filter(max -> untilMs - nowMs > max)
                .map(
                        max ->
                                MetaTransition.refuse(
                                        state,
                                        ErrorCode.OVER_QUOTA,
                                        "project "
                                                + project.name()
                                                + " may lock a snapshot until "
                                                + Instant.ofEpochMilli(nowMs + max)
                                                + " at most",
                                        "lock it for less, and again later; an administrator may raise it: mirach project set "
                                                + project.name()
                                                + " --max-lock TIME"));
    }
}
