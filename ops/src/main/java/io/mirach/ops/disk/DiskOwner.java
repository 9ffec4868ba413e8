package io.mirach.ops.disk;

import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.model.ClusterImage;
import io.mirach.model.Printable;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.server.node.dir.MapCache;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Whose data a disk holds, by its own content. This grants nothing: anybody could have written it.
 *
 * @param disk the device or directory
 */
public record DiskOwner(Path disk, UUID clusterId, String node, UUID dirId) {
    static final String FILE = "mirach-dir.json";
    private static final int MAX_BYTES = 1 << 20;

    /** Empty unless it is a data dir whose identity can be read. */
    public static Optional<DiskOwner> ofDirectory(Path directory) {
        Path file = directory.resolve(FILE);
        if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
            return Optional.empty();
        }
        try (InputStream in = Files.newInputStream(file)) {
            return parse(directory, Json.mapper().readTree(in.readNBytes(MAX_BYTES)));
        } catch (IOException unreadable) {
            return Optional.empty();
        }
    }

    /**
     * For a device with ext4. It is not mounted for this: it may be a guest's disk, whose file
     * system the kernel must not trust.
     */
    static Optional<DiskOwner> ofDevice(NodeHost host, Path device) throws InterruptedException {
        try {
            String text =
                    host.run(
                            "sh",
                            "-c",
                            "\"$0\" -c -R \"cat /$1\" \"$2\" 2>/dev/null | head -c \"$3\"",
                            NodeHost.find("debugfs").toString(),
                            FILE,
                            device.toString(),
                            String.valueOf(MAX_BYTES));
            return parse(device, Json.mapper().readTree(text));
        } catch (IOException unreadable) {
            return Optional.empty();
        }
    }

    /** Takes only these fields, which every format of the file has. */
    private static Optional<DiskOwner> parse(Path disk, JsonNode identity) {
        try {
            return Optional.of(
                    new DiskOwner(
                            disk,
                            UUID.fromString(identity.path("clusterId").asText()),
                            Printable.line(identity.path("node").asText()),
                            UUID.fromString(identity.path("dirId").asText())));
        } catch (IllegalArgumentException damaged) {
            return Optional.empty();
        }
    }

    /** The copy of the cluster map in a data dir. */
    public static Optional<ClusterImage> keptMap(Path directory) {
        Path topology = directory.resolve(MapCache.TOPOLOGY);
        Path file = Files.exists(topology) ? topology : directory.resolve(MapCache.WHOLE);
        try {
            return Optional.ofNullable(
                    Json.mapper().readValue(Files.readAllBytes(file), ClusterImage.class));
        } catch (IOException unreadable) {
            return Optional.empty();
        }
    }

    /** Fails unless these are different disks of one node. */
    public static void requireOneNode(List<DiskOwner> disks) {
        if (disks.stream().map(DiskOwner::content).distinct().count() > 1) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "these disks do not belong together: "
                                    + disks.stream()
                                            .map(DiskOwner::described)
                                            .collect(Collectors.joining("; ")))
                    .withRemedy("name only the disks of one node");
        }
        for (DiskOwner disk : disks) {
            List<String> copies =
                    disks.stream()
                            .filter(other -> other.dirId.equals(disk.dirId))
                            .map(other -> other.disk.toString())
                            .toList();
            if (copies.size() > 1) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                String.join(" and ", copies)
                                        + " are copies of one disk, with "
                                        + disk.content())
                        .withRemedy(
                                "name only the one that was in use last, and take the others out of this machine");
            }
        }
    }

    String content() {
        return "data of node " + node + " of cluster " + clusterId;
    }

    public String described() {
        return disk + " holds " + content();
    }
}
