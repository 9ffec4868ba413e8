package io.mirach.server.admin.access;

import io.mirach.admin.ProjectView;
import io.mirach.model.ClusterImage;
import io.mirach.model.Project;
import io.mirach.model.VolumeLabels;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.metadata.trust.TrustRules;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/** The admin API's part about projects, on the meta leader. Blocks. Thread-safe. */
public final class ProjectAdmin {
    private final MetaLeader leader;

    public ProjectAdmin(MetaLeader leader) {
        this.leader = leader;
    }

    public List<ProjectView> all() {
        ClusterImage image = leader.readyImage();
        TreeSet<String> names = new TreeSet<>(image.projects().keySet());
        names.add(VolumeLabels.DEFAULT_PROJECT);
        return names.stream()
                .filter(name -> leader.caller().tenant().orElse(name).equals(name))
                .map(name -> view(image, name))
                .toList();
    }

    private ProjectView view(ClusterImage image, String name) {
        return new ProjectView(
                name,
                image.project(name).quota(),
                image.volumes().useOf(name),
                // Its clones may have moved to other projects.
                Optional.of(leader.wholeImage().volumes().trashBytesOf(name)),
                Optional.of(image.bytesByPool(name)));
    }

    public ProjectView set(String name, Project.QuotaChange change) {
        leader.readyImage();
        leader.change(new VolumeCommand.SetProjectLimits(name, change, change.defaults()));
        return view(leader.readyImage(), name);
    }

    public void remove(String name) {
        leader.readyImage();
        leader.state()
                .security()
                .ifPresent(security -> TrustRules.requireNoMembers(security, name));
        leader.change(new VolumeCommand.RemoveProject(name));
    }
}
