package io.mirach.server.admin.volume;

import io.mirach.admin.SnapshotView;
import io.mirach.model.ClusterImage;
import io.mirach.model.SnapshotName;
import io.mirach.model.VolumeId;
import io.mirach.server.cluster.ClusterService;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.SnapshotCommand;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The snapshots that a request for a set names. */
record NamedSet(List<SnapshotName> names) {
    List<VolumeId> volumesIn(ClusterImage image) {
        return names.stream()
                .map(name -> ClusterService.requireVolume(image, name.volume()).id())
                .toList();
    }

    MetaCommand command(List<VolumeId> ids, long nowMs) {
        return new SnapshotCommand.CreateSnapshotSet(
                IntStream.range(0, ids.size())
                        .mapToObj(
                                i ->
                                        new SnapshotCommand.NewSnapshot(
                                                ids.get(i), names.get(i).name()))
                        .toList(),
                nowMs);
    }

    /** Snapshots of renamed volumes fill the positions that the others leave. */
    List<SnapshotView> inOrder(List<SnapshotView> all) {
        Map<SnapshotName, SnapshotView> left = new LinkedHashMap<>();
        all.forEach(view -> left.put(new SnapshotName(view.volume(), view.name()), view));
        List<SnapshotView> ordered = new ArrayList<>();
        for (SnapshotName name : names) {
            Stream<SnapshotName> renamed =
                    left.keySet().stream()
                            .filter(now -> now.name().equals(name.name()) && !names.contains(now));
            Optional.of(name)
                    .filter(left::containsKey)
                    .or(renamed::findFirst)
                    .map(left::remove)
                    .ifPresent(ordered::add);
        }
        ordered.addAll(left.values());
        return ordered;
    }
}
