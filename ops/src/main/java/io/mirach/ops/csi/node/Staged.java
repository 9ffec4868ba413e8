package io.mirach.ops.csi.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Where a volume is mounted within its staging folder: {@code VOLUME+NAMESPACE+SUBSYSTEM}. That
 * name is the only record of a staging. It is made before the disk is connected and deleted after
 * it is disconnected, so unstaging finds all that a call has left that was cut off.
 */
record Staged(Path folder, String volume, UUID namespace, String subsystem) {
    private static final Pattern NAME =
            Pattern.compile("([^+]+)\\+([0-9a-f-]{36})\\+(nqn\\.[^+]+)");

    /** Empty if that is not such a place. */
    static Optional<Staged> at(Path point) {
        Matcher name = NAME.matcher(String.valueOf(point.getFileName()));
        return name.matches()
                ? Optional.of(
                        new Staged(
                                Objects.requireNonNull(point.getParent()),
                                name.group(1),
                                UUID.fromString(name.group(2)),
                                name.group(3)))
                : Optional.empty();
    }

    /** Those of a volume in a staging folder, mounted or not. */
    static List<Staged> in(Path folder, String volume) throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(folder)) {
            return entries.flatMap(entry -> at(entry).stream())
                    .filter(each -> each.volume.equals(volume))
                    .toList();
        }
    }

    Path point() {
        return folder.resolve(volume + "+" + namespace + "+" + subsystem);
    }

    /** There only for a moment: on the way to a read-only publication, or to replace the point. */
    Path readOnlyPoint() {
        return Path.of(point() + "+ro");
    }

    Optional<Mount> mount() throws IOException {
        return Mount.at(point());
    }

    /** The other mounts of its device or file system: those of pods. */
    List<Mount> users() throws IOException {
        Optional<Mount> own = mount();
        return Mount.all().stream()
                .filter(other -> own.filter(other::hasSourceOf).isPresent())
                // A container sees a mount twice if it has the kubelet's folder twice.
                .filter(
                        other ->
                                !other.point().endsWith(folder.relativize(point()))
                                        && !other.point()
                                                .endsWith(folder.relativize(readOnlyPoint())))
                .toList();
    }
}
