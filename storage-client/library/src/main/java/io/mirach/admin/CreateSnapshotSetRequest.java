package io.mirach.admin;

import io.mirach.model.SnapshotName;
import java.util.List;

/**
 * New snapshots of several volumes, all of one instant.
 *
 * @param snapshots each as {@code VOLUME@NAME}, no volume twice
 */
public record CreateSnapshotSetRequest(List<String> snapshots) {
    /** More volumes would keep their writers waiting for longer than guests should notice. */
    public static final int MAX_VOLUMES = 128;

    public CreateSnapshotSetRequest {
        snapshots = snapshots == null ? List.of() : List.copyOf(snapshots);
        if (snapshots.isEmpty() || snapshots.size() > MAX_VOLUMES) {
            throw new IllegalArgumentException(
                    "snapshots: from 1 to " + MAX_VOLUMES + " can be taken at one instant");
        }
        snapshots.forEach(CreateSnapshotSetRequest::parsed);
    }

    private static SnapshotName parsed(String text) {
        return SnapshotName.parse(text)
                .orElseThrow(
                        () ->
                                new IllegalArgumentException(
                                        "snapshots: '"
                                                + text
                                                + "' is not of the form VOLUME@NAME"));
    }

    /** What is to be taken, in the order in which it was asked for. */
    public List<SnapshotName> names() {
        return snapshots.stream().map(CreateSnapshotSetRequest::parsed).toList();
    }
}
