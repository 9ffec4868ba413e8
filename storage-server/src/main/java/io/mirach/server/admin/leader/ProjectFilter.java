package io.mirach.server.admin.leader;

import io.mirach.model.AccessTable;
import io.mirach.model.ClusterImage;
import io.mirach.model.Gateway;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeTable;
import io.mirach.model.trust.Trust;
import io.mirach.server.metadata.MetaState;
import java.lang.ref.SoftReference;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Cuts the map down to what a tenant may know: its project's volumes and gateways. All parts of the
 * API read the map through it, so none can forget to. For one request; confined to its thread.
 */
final class ProjectFilter {
    private record Cut(
            ClusterImage whole, long trustVersion, Set<String> gateways, ClusterImage part) {}

    private static final int PROJECTS_KEPT = 32;

    // Shared by all requests, and guarded by itself. Only the volumes that changed since a
    // project's last cut are looked at, and the grants only if the trust has changed. The
    // references are soft, since a cut holds an old map.
    private final Map<String, SoftReference<Cut>> recent;
    private final Optional<String> project;
    private Optional<Cut> last = Optional.empty();

    /** For a caller who sees all. */
    ProjectFilter() {
        this(new LinkedHashMap<>(16, 0.75f, true), Optional.empty());
    }

    private ProjectFilter(Map<String, SoftReference<Cut>> recent, Optional<String> project) {
        this.recent = recent;
        this.project = project;
    }

    /**
     * @param tenant empty for a caller who sees all
     */
    ProjectFilter forRequest(Optional<String> tenant) {
        return new ProjectFilter(recent, tenant);
    }

    ClusterImage of(ClusterImage whole, MetaState state) {
        if (project.isEmpty()) {
            return whole;
        }
        if (last.filter(cut -> cut.whole().version() == whole.version()).isEmpty()) {
            Trust trust = state.security().orElseThrow().trust();
            Cut before =
                    recall(project.get())
                            .orElseGet(
                                    () -> new Cut(whole.topology(), 0, Set.of(), whole.topology()));
            last = Optional.of(cut(before, whole, trust, project.get()));
            remember(project.get(), last.get());
        }
        return last.get().part();
    }

    private Optional<Cut> recall(String name) {
        synchronized (recent) {
            return Optional.ofNullable(recent.get(name)).map(SoftReference::get);
        }
    }

    private void remember(String name, Cut cut) {
        synchronized (recent) {
            recent.put(name, new SoftReference<>(cut));
            if (recent.size() > PROJECTS_KEPT) {
                recent.remove(recent.keySet().iterator().next());
            }
        }
    }

    private static Cut cut(Cut before, ClusterImage whole, Trust trust, String project) {
        VolumeTable volumes = before.part().volumes();
        AccessTable access = before.part().access();
        for (VolumeId id : whole.volumesChangedSince(before.whole())) {
            Volume volume = whole.volumes().get(id);
            // One that is being deleted may be of an earlier project of that name.
            if (volume != null
                    && volume.project().equals(project)
                    && volume.state() != Volume.State.DELETING) {
                volumes = volumes.with(volume);
                access =
                        whole.access().containsKey(id)
                                ? access.with(whole.accessTo(id))
                                : access.without(id);
            } else if (volumes.containsKey(id)) {
                volumes = volumes.without(id);
                access = access.without(id);
            }
        }
        Set<String> names =
                trust.version() == before.trustVersion()
                        ? before.gateways()
                        : trust.gateways(grant -> grant.serves(project));
        Map<String, Gateway> gateways =
                names.stream()
                        .flatMap(name -> Stream.ofNullable(whole.gateways().get(name)))
                        .collect(Collectors.toMap(Gateway::name, gateway -> gateway));
        ClusterImage part =
                whole.topology()
                        .with(volumes)
                        .with(access)
                        .withGateways(gateways)
                        .withProjects(Map.of(project, whole.project(project)));
        return new Cut(whole, trust.version(), names, part);
    }
}
